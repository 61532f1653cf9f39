// libraft 0.22 behind the lines of `assay raft check`, for all laws but `reads`.
//
// The library does no I/O: raft_step takes an event and returns what must be written and sent. The
// adapter keeps each log as the entries of the lines, and reports every write as done at once.
// libraft's own transport is TCP, so the adapter asks for ordered links.
#include <jansson.h>
#include <raft.h>
#include <stdlib.h>
#include <string.h>

enum { NODE_MAX = 8, TICK = 100 };

struct node {
  struct raft raft;
  raft_time now;
  json_t *snapshot;  // the one before the log
  json_t *log;       // the entries, by their index as text
  json_t *answer;    // the next answer to `ready`
  raft_index applied;
};

static struct node *nodes[NODE_MAX];

static json_int_t number(json_t *object, const char *name) {
  return json_integer_value(json_object_get(object, name));
}

static json_t *list(json_t *object, const char *name) {
  if (!json_object_get(object, name)) json_object_set_new(object, name, json_array());
  return json_object_get(object, name);
}

// Returns a number as text, which is valid until the next call.
static const char *text(unsigned long long value) {
  static char digits[24];
  snprintf(digits, sizeof digits, "%llu", value);
  return digits;
}

static struct raft_configuration configuration(json_t *voters) {
  struct raft_configuration made;
  raft_configuration_init(&made);
  for (size_t at = 0; at < json_array_size(voters); at++) {
    raft_id id = json_integer_value(json_array_get(voters, at));
    raft_configuration_add(&made, id, text(id), RAFT_VOTER);
  }
  return made;
}

static json_t *voters(const struct raft_configuration *given) {
  json_t *ids = json_array();
  for (unsigned at = 0; at < given->n; at++) {
    json_array_append_new(ids, json_integer(given->servers[at].id));
  }
  return ids;
}

// The index of the snapshot stands for that of its configuration, which the lines do not have.
static struct raft_snapshot_metadata metadata(json_t *snapshot) {
  return (struct raft_snapshot_metadata){
      number(snapshot, "index"), number(snapshot, "term"),
      configuration(json_object_get(snapshot, "voters")), number(snapshot, "index")};
}

// Converts entries of the lines. Their data lie in one batch, as the library expects.
static struct raft_entry *encode(json_t *entries) {
  enum { DATA_MAX = 256 };
  size_t count = json_array_size(entries);
  if (count == 0) return NULL;
  struct raft_entry *made = calloc(count, sizeof *made);
  char *batch = raft_malloc(count * DATA_MAX);
  for (size_t at = 0; at < count; at++) {
    json_t *entry = json_array_get(entries, at);
    json_int_t request = number(entry, "request");
    made[at] = (struct raft_entry){number(entry, "term"), request ? RAFT_COMMAND : RAFT_BARRIER,
                                   {batch + at * DATA_MAX, sizeof request}, batch};
    memcpy(made[at].buf.base, &request, sizeof request);
    if (!json_object_get(entry, "voters")) continue;
    struct raft_configuration whole = configuration(json_object_get(entry, "voters"));
    struct raft_buffer data;
    if (raft_configuration_encode(&whole, &data) != 0 || data.len > DATA_MAX) abort();
    memcpy(made[at].buf.base, data.base, data.len);
    made[at].type = RAFT_CHANGE;
    made[at].buf.len = data.len;
    raft_free(data.base);
    raft_configuration_close(&whole);
  }
  return made;
}

static json_t *decode(const struct raft_entry *entry, raft_index index) {
  json_t *made = json_pack("{sIsI}", "index", index, "term", entry->term);
  if (entry->type == RAFT_COMMAND) {
    json_object_set_new(made, "request", json_integer(*(json_int_t *)entry->buf.base));
  } else if (entry->type == RAFT_CHANGE) {
    struct raft_configuration whole;
    raft_configuration_init(&whole);
    if (raft_configuration_decode(&entry->buf, &whole) != 0) abort();
    json_object_set_new(made, "voters", voters(&whole));
    raft_configuration_close(&whole);
  }
  return made;
}

// Sends a message as the bytes of its struct, with the entries or the snapshot beside them.
static void post(struct node *node, const struct raft_message *message) {
  char bytes[2 * sizeof *message + 1], label[96];
  for (size_t at = 0; at < sizeof *message; at++) {
    sprintf(bytes + 2 * at, "%02x", ((const unsigned char *)message)[at]);
  }
  json_t *body = json_pack("{sIss}", "from", node->raft.id, "bytes", bytes);
  const char *names[] = {"", "App", "AppResp", "Vote", "VoteResp", "Snap", "TimeoutNow"};
  int length = sprintf(label, "%s T%llu", names[message->type], raft_current_term(&node->raft));
  if (message->type == RAFT_APPEND_ENTRIES) {
    const struct raft_append_entries *append = &message->append_entries;
    for (unsigned at = 1; at <= append->n_entries; at++) {
      json_array_append(list(body, "entries"), json_object_get(node->log, text(append->prev_log_index + at)));
    }
    sprintf(label + length, " %llu/%llu +%u c%llu", append->prev_log_term, append->prev_log_index,
            append->n_entries, append->leader_commit);
  } else if (message->type == RAFT_APPEND_ENTRIES_RESULT) {
    const struct raft_append_entries_result *result = &message->append_entries_result;
    sprintf(label + length, " %s%llu", result->rejected ? "✗" : "✓", result->last_log_index);
  } else if (message->type == RAFT_INSTALL_SNAPSHOT) {
    json_object_set(body, "snapshot", node->snapshot);
  }
  char *written = json_dumps(body, JSON_COMPACT);
  json_array_append_new(list(node->answer, "messages"),
                        json_pack("{sIssss}", "to", message->server_id, "label", label, "body", written));
  free(written);
  json_decref(body);
}

static void store(struct node *node, json_t *entry) {
  json_t *unsent = list(node->answer, "entries");
  size_t count;
  while ((count = json_array_size(unsent)) &&
         number(json_array_get(unsent, count - 1), "index") >= number(entry, "index")) {
    json_array_remove(unsent, count - 1);
  }
  json_array_append(unsent, entry);
  json_object_set_new(node->log, text(number(entry, "index")), entry);
}

static void keep_snapshot(struct node *node, json_t *snapshot) {
  json_decref(node->snapshot);
  node->snapshot = json_incref(snapshot);
}

// Hands an event to the library and carries out its update; returns the library's error code.
static int step(struct node *node, struct raft_event event) {
  struct raft_update update;
  event.time = node->now;
  int code = raft_step(&node->raft, &event, &update);
  if (code != 0 && event.type != RAFT_SUBMIT && event.type != RAFT_TRANSFER) {
    fprintf(stderr, "node %llu: raft_step: %s\n", node->raft.id, raft_strerror(code));
    exit(1);
  }
  if (code != 0) return code;
  if (update.flags & RAFT_UPDATE_ENTRIES) {
    for (unsigned at = 0; at < update.entries.n; at++) {
      store(node, decode(&update.entries.batch[at], update.entries.index + at));
    }
    raft_free(update.entries.batch[0].batch);
  }
  for (unsigned at = 0; at < update.messages.n; at++) post(node, &update.messages.batch[at]);
  if (update.flags & RAFT_UPDATE_ENTRIES) {
    step(node, (struct raft_event){.type = RAFT_PERSISTED_ENTRIES,
                                   .persisted_entries = {update.entries.index + update.entries.n - 1}});
  }
  if (update.flags & RAFT_UPDATE_SNAPSHOT) {
    struct raft_snapshot_metadata got = update.snapshot.metadata;
    json_t *snapshot =
        json_pack("{sIsIso}", "index", got.index, "term", got.term, "voters", voters(&got.configuration));
    keep_snapshot(node, snapshot);
    json_object_set_new(node->answer, "snapshot", snapshot);
    json_object_del(node->answer, "entries");
    node->applied = got.index;
    step(node, (struct raft_event){.type = RAFT_PERSISTED_SNAPSHOT, .persisted_snapshot = {got, 0, true}});
  }
  while (node->applied < raft_commit_index(&node->raft)) {
    json_t *entry = json_object_get(node->log, text(++node->applied));
    json_array_append(list(node->answer, "committed"), entry);
    if (!json_object_get(entry, "voters")) continue;
    step(node, (struct raft_event){.type = RAFT_CONFIGURATION,
                                   .configuration = {node->applied, configuration(json_object_get(entry, "voters"))}});
  }
  return 0;
}

static struct node *start(json_t *line) {
  struct node *node = calloc(1, sizeof *node);
  json_t *entries = json_object_get(line, "entries");
  keep_snapshot(node, json_object_get(line, "snapshot"));
  node->log = json_object();
  node->answer = json_object();
  node->applied = number(node->snapshot, "index");
  // The library founds a group with an entry, and the founders' snapshot has the fields of one.
  bool isFounding = node->applied == 1;
  if (isFounding) json_array_insert(entries, 0, node->snapshot);
  for (size_t at = 0; at < json_array_size(entries); at++) {
    json_t *entry = json_array_get(entries, at);
    json_object_set(node->log, text(number(entry, "index")), entry);
  }
  if (raft_init(&node->raft, NULL, NULL, number(line, "node"), text(number(line, "node"))) != 0) abort();
  raft_seed(&node->raft, number(line, "seed") * 2654435761u);
  raft_set_election_timeout(&node->raft, number(line, "electionTicks") * TICK);
  raft_set_heartbeat_timeout(&node->raft, TICK);
  raft_set_install_snapshot_timeout(&node->raft, 3 * TICK);
  raft_set_pre_vote(&node->raft, json_is_true(json_object_get(line, "stable")));
  if (json_is_true(json_object_get(line, "singleEntries"))) raft_set_max_inflight_entries(&node->raft, 1);
  struct raft_snapshot_metadata before = metadata(isFounding ? NULL : node->snapshot);
  struct raft_entry *loaded = encode(entries);
  step(node, (struct raft_event){.type = RAFT_START,
                                 .start = {number(line, "term"), number(line, "vote"), before.index ? &before : NULL,
                                           before.index + 1, loaded, json_array_size(entries)}});
  if (loaded) raft_free(loaded[0].batch);
  free(loaded);
  return node;
}

static void crash(struct node *node) {
  if (!node) return;
  raft_close(&node->raft, NULL);
  json_decref(node->snapshot);
  json_decref(node->log);
  json_decref(node->answer);
  free(node);
}

static void receive(struct node *node, json_t *line) {
  json_t *body = json_loads(json_string_value(json_object_get(line, "body")), 0, NULL);
  const char *bytes = json_string_value(json_object_get(body, "bytes"));
  struct raft_message message;
  for (size_t at = 0; at < sizeof message; at++) {
    ((unsigned char *)&message)[at] = strtol((char[]){bytes[2 * at], bytes[2 * at + 1], 0}, NULL, 16);
  }
  char address[24];
  message.server_id = number(body, "from");
  message.server_address = strcpy(address, text(message.server_id));
  struct raft_entry *entries = encode(json_object_get(body, "entries"));
  if (message.type == RAFT_APPEND_ENTRIES) message.append_entries.entries = entries;
  if (message.type == RAFT_INSTALL_SNAPSHOT) {
    message.install_snapshot.conf = metadata(json_object_get(body, "snapshot")).configuration;
    message.install_snapshot.data = (struct raft_buffer){NULL, 0};
  }
  step(node, (struct raft_event){.type = RAFT_RECEIVE, .receive = {&message}});
  free(entries);
  json_decref(body);
}

// A change is an entry with the whole new configuration, in which the servers must keep their order.
static void propose(struct node *node, json_t *line) {
  json_t *entries =
      json_pack("[{sIsI}]", "term", raft_current_term(&node->raft), "request", number(line, "request"));
  raft_id added = number(line, "add"), removed = number(line, "remove");
  bool isChange = added || removed;
  for (unsigned at = 0; isChange && at < node->raft.configuration.n; at++) {
    raft_id id = node->raft.configuration.servers[at].id;
    json_t *kept = list(json_array_get(entries, 0), "voters");
    if (id == added) added = 0;
    if (id != removed) json_array_append_new(kept, json_integer(id));
  }
  if (added) json_array_append_new(list(json_array_get(entries, 0), "voters"), json_integer(added));
  struct raft_entry *entry = encode(entries);
  if (step(node, (struct raft_event){.type = RAFT_SUBMIT, .submit = {entry, 1}}) != 0) raft_free(entry->batch);
  free(entry);
  json_decref(entries);
}

static void answer(struct node *node) {
  struct raft *raft = &node->raft;
  json_object_update_new(node->answer, json_pack("{s[s]sIsIsIsb}", "needs", "orderedLinks",
                                                 "term", raft_current_term(raft), "vote", raft_voted_for(raft),
                                                 "commit", raft_commit_index(raft),
                                                 "leader", raft_state(raft) == RAFT_LEADER));
  json_dumpf(node->answer, stdout, JSON_COMPACT);
  putchar('\n');
  fflush(stdout);
  json_object_clear(node->answer);
}

static void handle(json_t *line) {
  const char *op = json_string_value(json_object_get(line, "op"));
  struct node **place = &nodes[number(line, "node") % NODE_MAX], *node = *place;
  if (!strcmp(op, "start") || !strcmp(op, "crash")) {
    crash(node);
    *place = strcmp(op, "start") ? NULL : start(line);
  } else if (!strcmp(op, "tick")) {
    node->now += TICK;
    step(node, (struct raft_event){.type = RAFT_TIMEOUT});
  } else if (!strcmp(op, "campaign") && raft_state(&node->raft) != RAFT_LEADER) {
    node->now += 2 * node->raft.election_timeout;
    step(node, (struct raft_event){.type = RAFT_TIMEOUT});
  } else if (!strcmp(op, "step")) {
    receive(node, line);
  } else if (!strcmp(op, "propose")) {
    propose(node, line);
  } else if (!strcmp(op, "transfer")) {
    step(node, (struct raft_event){.type = RAFT_TRANSFER, .transfer = {number(line, "to")}});
  } else if (!strcmp(op, "compact")) {
    keep_snapshot(node, json_object_get(line, "snapshot"));
    step(node, (struct raft_event){.type = RAFT_SNAPSHOT, .snapshot = {metadata(node->snapshot), 1}});
  } else if (!strcmp(op, "ready")) {
    answer(node);
  }
}

int main(void) {
  char *read = NULL;
  size_t room = 0;
  while (getline(&read, &room, stdin) > 0) {
    json_t *line = json_loads(read, 0, NULL);
    handle(line);
    json_decref(line);
  }
  return 0;
}
