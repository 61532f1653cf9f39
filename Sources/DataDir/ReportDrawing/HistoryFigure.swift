internal import Histories

extension HistoryTree {
  /// The tree as nested lists, in which a line joins the sources of one branch.
  var markup: Markup {
    var html: Markup = "<section><h2>Histories</h2>"
    for (place, root) in histories.enumerated() {
      if histories.count > 1 { html.add("<h3>History \(place + 1) of \(histories.count)</h3>") }
      html.add(root.markup)
    }
    if let emptyText { html.add("<p>There is \(emptyText).</p>") }
    html.add("<p class='note'>By the rows and entries that the files share; ids prove nothing.</p>")
    html.add("</section>\n")
    return html
  }
}

extension HistoryTree.Branch {
  fileprivate var markup: Markup {
    var html: Markup = "<ul class='tree'>"
    for source in sources {
      html.add("<li class='stop'><code>\(source.path)</code> \(source.reach)")
      if let help = source.help { html.add("<br><em>\(help)</em>") }
      html.add("</li>\n")
    }
    if !branches.isEmpty {
      html.add("<li class='fork'><b>\(forkText)</b><div>")
      for branch in branches { html.add(branch.markup) }
      html.add("</div></li>")
    }
    html.add("</ul>\n")
    return html
  }
}
