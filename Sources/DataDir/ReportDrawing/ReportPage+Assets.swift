extension ReportPage {
  /// The style sheet, which follows the system's choice of light or dark.
  static let style: Markup = """
    :root { color-scheme: light dark; --back: #fff; --panel: #f4f6f8; --text: #1b2129;
      --dim: #58626f; --line: #d9dee4; --clean: #17753c; --notice: #1a62b3; --warning: #8f5c00;
      --error: #cc1f2d; --leaf: #7fb0e0; --overflow: #c0d9f0; --branch: #23538a; --free: #e3e6ea;
      --unreached: #b9b29f; --missing: #f0b4b9; --mark: #fbeab6; }
    @media (prefers-color-scheme: dark) {
      :root { --back: #12161b; --panel: #1b2129; --text: #e4e8ed; --dim: #98a3b1; --line: #303945;
        --clean: #55c47f; --notice: #72b0f5; --warning: #e8b04a; --error: #ff6670; --leaf: #356ca5;
        --overflow: #24425f; --branch: #a9cff5; --free: #2b3037; --unreached: #6b6554;
        --missing: #73353b; --mark: #544417; }
    }
    * { box-sizing: border-box; print-color-adjust: exact; }
    body { max-width: 1072px; margin: 0 auto; padding: 24px; background: var(--back);
      color: var(--text); font: 15px/1.45 system-ui, sans-serif; overflow-wrap: anywhere; }
    h1 { margin: 4px 0 8px; font-size: 26px; line-height: 1.2; }
    h2 { margin: 40px 0 12px; padding-bottom: 6px; border-bottom: 1px solid var(--line);
      font-size: 20px; }
    h3 { margin: 26px 0 8px; font-size: 15px; }
    header h3 { margin: 16px 0 4px; }
    h4, p { margin: 4px 0; }
    header h4 { margin-top: 18px; }
    a { color: var(--notice); }
    h1, strong { color: var(--tone); }
    mark { margin: 0 -4px; padding: 1px 4px; background: var(--mark); color: inherit; }
    code, pre { font: 13px/1.5 ui-monospace, monospace; }
    pre { margin: 8px 0 2px; padding: 8px 12px; border: 1px solid var(--line); border-radius: 4px;
      background: var(--back); white-space: pre-wrap; user-select: all; }
    header, article { margin: 12px 0; padding: 12px 18px; border-left: 5px solid var(--tone);
      background: var(--panel); }
    summary { margin: 8px 0; cursor: pointer; }
    dl, .timeline { display: grid; grid-template-columns: 108px minmax(0, 1fr); gap: 3px 12px;
      margin: 10px 0; }
    dd, figure { margin: 0; }
    dt, th, header code, .timeline > span { color: var(--dim); font-weight: normal; }
    figcaption, footer, em, .note, .axis { color: var(--dim); font-size: 13px; }
    footer { margin-top: 40px; }
    output { display: block; min-height: 1.5em; color: var(--text); }
    figure:has(table) { overflow-x: auto; }
    table { width: 100%; min-width: 640px; margin-bottom: 6px; border-collapse: collapse;
      font-variant-numeric: tabular-nums; }
    th, td { padding: 3px 12px 3px 0; border-bottom: 1px solid var(--line); text-align: left; }
    .members th:first-child { width: 150px; }
    .space tr > :nth-child(2) { width: 36%; white-space: nowrap; }
    .space tr > :nth-child(n+3) { text-align: right; white-space: nowrap; }
    .space i, .legend i { display: inline-block; height: 12px; }
    .legend { display: flex; flex-wrap: wrap; gap: 2px 18px; margin: 10px 0 4px; padding: 0;
      list-style: none; font-size: 13px; }
    .legend i { width: 12px; margin: 0 6px -1px 0; }
    .map, .lane { position: relative; }
    canvas { display: block; width: 100%; image-rendering: pixelated; cursor: crosshair; }
    .ring { position: absolute; width: 30px; height: 30px; margin: -15px; border-radius: 50%;
      border: 3px solid var(--error); outline: 1px solid var(--back); pointer-events: none; }
    .lane { height: 22px; background: var(--panel); }
    .lane > * { position: absolute; height: 100%; overflow: hidden; font-size: 12px;
      font-style: normal; line-height: 22px; text-indent: 5px; white-space: nowrap; }
    .lane i { min-width: 2px; }
    .lane b { width: 3px; margin-left: -1px; }
    .lane b.damaged, .lane b.affected { width: 7px; margin-left: -3px; }
    .axis { display: flex; justify-content: space-between; border-top: 1px solid var(--dim); }
    .clean { --tone: var(--clean); } .notice { --tone: var(--notice); }
    .warning { --tone: var(--warning); } .error { --tone: var(--error); }
    .meta { background: #9468d4; } .freelist { background: #2a9d8f; }
    .branch { background: var(--branch); } .leaf { background: var(--leaf); }
    .overflow { background: var(--overflow); } .free { background: var(--free); }
    .unreached { background: var(--unreached); } .missing { background: var(--missing); }
    .affected { background: #eda52b; } .damaged { background: var(--error); }
    """

  /// Paints each ``PageMap`` in the colors of its legend, and names the page under the pointer.
  static let script: Markup = #"""
    for (const figure of document.querySelectorAll(".pages")) {
      const canvas = figure.querySelector("canvas"), legend = [...figure.querySelectorAll("li")];
      const columns = +canvas.dataset.columns, rows = +canvas.dataset.rows;
      const states = new Uint8Array(columns * rows);
      let count = 0;
      for (const [, letter, length] of canvas.dataset.runs.matchAll(/([a-z])(\d*)/g)) {
        states.fill(letter.charCodeAt(0) - 97, count, count += +length || 1);
      }
      const cell = 1024 / columns, side = cell >= 8 ? cell - 1 : cell;
      canvas.width = 1024;
      canvas.height = rows * cell;
      const paint = () => {
        const colors = new Uint32Array(Uint8Array.from(legend.flatMap(item =>
          [...getComputedStyle(item.firstChild).backgroundColor.match(/\d+/g).slice(0, 3), 255]
        )).buffer);
        const image = new ImageData(1024, rows * cell), pixels = new Uint32Array(image.data.buffer);
        for (let page = 0; page < count; page++) {
          let at = (Math.floor(page / columns) * 1024 + page % columns) * cell;
          for (let y = 0; y < side; y++, at += 1024) pixels.fill(colors[states[page]], at, at + side);
        }
        canvas.getContext("2d").putImageData(image, 0, 0);
      };
      paint();
      matchMedia("(prefers-color-scheme: dark)").addEventListener("change", paint);
      const output = figure.querySelector("output");
      output.value = "Point at a page to see its number.";
      canvas.onpointermove = event => {
        const scale = columns / canvas.clientWidth;
        const page = Math.floor(event.offsetY * scale) * columns + Math.floor(event.offsetX * scale);
        if (page < 0 || page >= count) return;
        const state = legend[states[page]].lastChild.textContent;
        output.value = `Page ${page} at byte ${page * canvas.dataset.size}: ${state}`;
      };
    }
    """#
}
