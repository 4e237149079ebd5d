// The action menus for a process and for a node.
import { button, keep, make, setText } from "./dom.js";
import { bytes, clock, count, percent } from "./format.js";
import { kSwitches, places, tellPlacement } from "./model.js";

// The node list gets a search field if it is longer than this.
const kFewPlaces = 8;
const kMostPlaces = 50;

// Owner: the page. The hook view() returns the latest view; the other hooks
// perform the actions.
export class Menus {
  constructor(dialog, hooks) {
    this.dialog = dialog;
    this.hooks = hooks;
    this.refresh = () => {};
    dialog.addEventListener("close", () => {
      this.refresh = () => {};
    });
    // A click on the backdrop closes the dialog.
    dialog.addEventListener("click", (event) => {
      if (event.target === dialog) {
        dialog.close();
      }
    });
  }

  open(title, ...parts) {
    this.dialog.replaceChildren(make("div", { class: "inside" },
      make("div", { class: "head" },
        make("h2", { id: "menu-title" }, title),
        button("Close", () => this.dialog.close(), { class: "close" })),
      ...parts));
    this.refresh();
    this.dialog.showModal();
  }

  // Returns a button that closes the dialog and runs `action`.
  act(text, action, properties = {}) {
    return button(text, () => {
      this.dialog.close();
      action();
    }, properties);
  }

  openProcess(key) {
    const find = () => this.hooks.view().processes.find((process) => process.key === key);
    const process = find();
    if (!process) {
      return;
    }
    const facts = make("p", { class: "facts" });
    const home = this.act("Bring it home", () => this.hooks.move(find() ?? process, ""));
    const lock = this.act("", () => {
      const now = find() ?? process;
      this.hooks.lock(now, !now.locked);
    });
    const why = make("div", { class: "why" });
    const search = make("input", {
      type: "search", placeholder: "Find a node", "aria-label": "Find a node",
      oninput: () => this.refresh(),
    });
    const list = make("ul", { class: "places", "aria-label": "Target nodes" });
    const explain = button("Why is it here?", async () => {
      explain.disabled = true;
      showWhy(why, await this.hooks.why(process));
      explain.disabled = false;
    });
    this.refresh = () => {
      const now = find();
      if (!now) {
        setText(facts, "It has ended.");
        return;
      }
      setText(facts, tellProcess(now));
      home.hidden = !now.away || Boolean(now.direct);
      lock.hidden = Boolean(now.direct);  // no balancer moves it
      setText(lock, now.locked ? "Let the balancer move it" : "Keep it where it is");
      this.fillPlaces(list, search, now);
    };
    this.open(`${process.name} (${process.pid})`,
      make("p", { class: "command" }, process.command), facts,
      make("h3", {}, "Move it to"), search, list,
      make("div", { class: "actions" }, home, lock, explain), why);
    (search.hidden ? list.querySelector("button") ?? lock : search).focus();
  }

  fillPlaces(list, search, process) {
    const all = places(this.hooks.view(), process);
    const text = search.value.trim().toLowerCase();
    const found = all.filter((node) => node.name.toLowerCase().includes(text));
    search.hidden = all.length <= kFewPlaces;
    // Keep the order stable, so that buttons do not move under the pointer.
    const order = list.order ?? new Map();
    found.forEach((node) => order.set(node.name, order.get(node.name) ?? order.size));
    list.order = order;
    found.sort((a, b) => order.get(a.name) - order.get(b.name));
    keep(list, found.slice(0, kMostPlaces), (node) => node.name,
      (node) => make("li", {}, this.makePlace(node, process)),
      (item, node) => setText(item.firstElementChild.lastElementChild, tellPlace(node)));
  }

  makePlace(node, process) {
    const place = this.act("", () => this.hooks.move(process, node.name), { "data-to": node.name });
    place.append(make("b", {}, node.name), " ", make("span"));
    return place;
  }

  openNode(name) {
    const find = () => this.hooks.view().nodes.find((node) => node.name === name);
    const facts = make("p", { class: "facts" });
    const request = (text, what) => this.act(text, () => this.hooks.request(name, text, what));
    const switches = (text, change) => request(text, { switches: change });
    const rows = [
      [() => true, request("Send all guests home", { expel: {} }),
        "They continue at home. New guests are blocked until you allow them again."],
      [(node) => !node.switches.includes("block"),
        switches("Take no more guests", { on: kSwitches.block }), "Current guests stay."],
      [(node) => node.switches.includes("block"),
        switches("Take guests again", { off: kSwitches.block }), ""],
      [() => true, request("Bring its own processes home", { bring: {} }),
        "Applies to jobs started on this node. They stay until you let them leave."],
      [(node) => node.switches.includes("lstay"),
        switches("Let its own processes leave again", { off: kSwitches.lstay }), ""],
      [(node) => node.switches.includes("stay"),
        switches("Let processes leave again", { off: kSwitches.stay }), ""],
    ].map(([fits, action, about]) => ({ fits, row: make("li", {}, action, make("p", {}, about)) }));
    this.refresh = () => {
      const node = find();
      setText(facts, node ? tellNode(node) : "It has left the cluster.");
      for (const { fits, row } of rows) {
        row.hidden = !node?.up || !fits(node);
      }
    };
    this.open(name, facts, make("ul", { class: "choices" }, ...rows.map(({ row }) => row)));
  }
}

function tellProcess(process) {
  return [
    tellPlacement(process),
    `${percent(process.cpu)} of a CPU`,
    bytes(process.memory),
    process.hops > 0 ? `moved ${count(process.hops, "time")}` : "never moved",
  ].join(" · ") + (process.locked ? ". It stays where it is." : "");
}

function tellPlace(node) {
  const busy = `${Math.round(node.busy)} of ${count(node.cpus, "CPU")} busy`;
  return node.switches.includes("block") ? `${busy}, takes no guests` : busy;
}

function tellNode(node) {
  return [
    node.up ? "Up" : [node.state, node.reason].filter(Boolean).join(": "),
    count(node.cpus, "CPU"), bytes(node.memory), node.address,
    node.kernel && `Linux ${node.kernel}`, `ssi ${node.version}`,
  ].filter(Boolean).join(" · ");
}

function showWhy(place, response) {
  const why = response.why ?? {};
  const lines = [
    ...(why.history ?? []).map((entry) => [entry.time, entry.text]),
    ...(why.decisions ?? []).map((decision) => [decision.time, `balancer: ${decision.text}`]),
  ].sort((a, b) => a[0] - b[0]);
  place.replaceChildren(
    make("p", {}, response.error ??
      (why.cantmove ? `It cannot move now: ${why.cantmove}` : "It can move now.")),
    make("ol", {}, ...lines.map(([time, text]) =>
      make("li", {}, make("time", {}, clock(time)), ` ${text}`))));
}
