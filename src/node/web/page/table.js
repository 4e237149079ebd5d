// The table view: all processes, sortable by any column, 100 at a time.
import { button, keep, make, setText } from "./dom.js";
import { bytes, count, percent } from "./format.js";
import { sorted } from "./model.js";

const kPage = 100;

const kColumns = [
  { order: "command", title: "Process" },
  { order: "pid", title: "Number" },
  { order: "home", title: "Home" },
  { order: "where", title: "Runs on" },
  { order: "cpu", title: "CPU", down: true },
  { order: "memory", title: "Memory", down: true },
  { order: "hops", title: "Moves", down: true },
];

// Owner: the page. Calls `onProcess(key)` when a process is selected.
export class Table {
  constructor(section, hooks) {
    this.hooks = hooks;
    this.order = kColumns[4];
    this.down = true;
    this.most = kPage;
    this.heads = kColumns.map((column) => make("th", { scope: "col", class: column.order },
      button(column.title, () => this.sortBy(column))));
    this.rows = make("tbody");
    this.caption = make("caption");
    this.more = button("", () => {
      this.most += kPage;
      this.hooks.onChange();
    }, { class: "more" });
    section.append(make("div", { class: "scroll" },
      make("table", {}, this.caption, make("thead", {}, make("tr", {}, ...this.heads)),
        this.rows)), this.more);
  }

  sortBy(column) {
    this.down = this.order === column ? !this.down : Boolean(column.down);
    this.order = column;
    this.hooks.onChange();
  }

  update(processes) {
    kColumns.forEach((column, index) => {
      const sort = column !== this.order ? "none" : this.down ? "descending" : "ascending";
      this.heads[index].setAttribute("aria-sort", sort);
    });
    const shown = this.inOrder(processes).slice(0, this.most);
    setText(this.caption, count(processes.length, "process", "processes"));
    keep(this.rows, shown, (process) => process.key,
      (process) => this.makeRow(process), fillRow);
    const left = processes.length - shown.length;
    setText(this.more, `Show ${Math.min(left, kPage)} more of ${left}`);
    this.more.hidden = left === 0;
  }

  // Keeps the row order fixed while the table is hovered or focused.
  inOrder(processes) {
    const order = sorted(processes, this.order.order, this.down);
    if (this.rows.matches(":hover, :focus-within")) {
      const places = new Map([...this.rows.elementsByKey.keys()].map((key, index) => [key, index]));
      const place = (process) => places.get(process.key) ?? places.size;
      order.sort((a, b) => place(a) - place(b));
    }
    return order;
  }

  makeRow(process) {
    const name = button("", () => this.hooks.onProcess(process.key),
      { "data-process": process.key });
    return make("tr", {}, make("th", { scope: "row" }, name),
      ...kColumns.slice(1).map((column) => make("td", { class: column.order })));
  }
}

function fillRow(row, process) {
  const texts = [process.name, process.pid, process.home,
    process.waiting ? process.state : process.where || process.state,
    percent(process.cpu), bytes(process.memory), process.hops];
  row.classList.toggle("away", process.away);
  texts.forEach((text, index) => {
    const cell = row.children[index];
    setText(index === 0 ? cell.firstElementChild : cell, String(text));
  });
}
