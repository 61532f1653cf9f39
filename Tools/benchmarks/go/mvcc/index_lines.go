package mvcc

import (
	"encoding/json"
	"io"

	"go.etcd.io/etcd/mvcc/mvccpb"
	"go.uber.org/zap"
)

type lineRow struct {
	Key     string `json:"key"`
	Main    int64  `json:"main"`
	Sub     int64  `json:"sub"`
	Created int64  `json:"created"`
	Version int64  `json:"version"`
}

// ServeIndex puts etcd's treeIndex behind the JSON lines of `assay keyindex check`.
func ServeIndex(in io.Reader, out io.Writer) error {
	input, output := json.NewDecoder(in), json.NewEncoder(out)
	var tree index
	for input.More() {
		var line struct {
			lineRow
			Op, End string
			At      int64
			Rows    []lineRow
		}
		err := input.Decode(&line)
		if err != nil {
			return err
		}
		key, change := []byte(line.Key), revision{line.Main, line.Sub}
		switch line.Op {
		case "new":
			tree = newTreeIndex(zap.NewNop())
		case "put":
			tree.Put(key, change)
		case "tombstone":
			err = tree.Tombstone(key, change)
		case "restore":
			restoreRows(tree, line.Rows)
		case "range":
			err = output.Encode(map[string][]lineRow{"rows": rangeRows(tree, key, []byte(line.End), line.At)})
		case "compact":
			err = output.Encode(map[string][]lineRow{"rows": revisionRows(tree.Compact(line.At))})
		case "keep":
			err = output.Encode(map[string][]lineRow{"rows": revisionRows(tree.Keep(line.At))})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

func rangeRows(tree index, key, end []byte, at int64) (rows []lineRow) {
	keys, _ := tree.Range(key, end, at)
	for _, key := range keys {
		modified, created, version, _ := tree.Get(key, at)
		rows = append(rows, lineRow{string(key), modified.main, modified.sub, created.main, version})
	}
	return rows
}

func revisionRows(revisions map[revision]struct{}) (rows []lineRow) {
	for kept := range revisions {
		rows = append(rows, lineRow{Main: kept.main, Sub: kept.sub})
	}
	return rows
}

func restoreRows(tree index, rows []lineRow) {
	sink, done := restoreIntoIndex(zap.NewNop(), tree)
	for _, row := range rows {
		key := newRevBytes()
		revToBytes(revision{row.Main, row.Sub}, key)
		if row.Version == 0 {
			key = appendMarkTombstone(zap.NewNop(), key)
		}
		pair := mvccpb.KeyValue{Key: []byte(row.Key), CreateRevision: row.Created, Version: row.Version}
		sink <- revKeyValue{key: key, kv: pair, kstr: row.Key}
	}
	close(sink)
	<-done
}
