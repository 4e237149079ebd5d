// The card view: one card per node, with a chip for each process running there.
import { drawChart, makeChart } from "./chart.js";
import { button, keep, keepFocus, make, setText } from "./dom.js";
import { bytes, count, percent } from "./format.js";

// Chips per card. The table view lists all processes.
const kMostChips = 60;
const kMostSmallChips = 16;
const kMostFlights = 12;
// Clusters with more nodes than this get small cards.
const kLargeCluster = 24;

const quiet = window.matchMedia("(prefers-reduced-motion: reduce)");

// Rounds, so that small changes cause no repaint.
function tenths(part) {
  return Math.min(1, Math.round(10 * part) / 10);
}

function describe(process) {
  const parts = [`${process.name}, ${process.direct ? "direct task" : "process"} ${process.pid}`];
  parts.push(process.away ? `guest from ${process.home}` : "at home");
  parts.push(process.waiting ? "waiting for a CPU" : `${percent(tenths(process.cpu))} of a CPU`);
  if (process.locked) {
    parts.push("stays where it is");
  }
  return parts.join(", ");
}

function tellBusy(node, small) {
  const busy = Math.round(node.busy);
  if (!node.up) {
    return "";
  }
  if (small) {
    return `${busy} / ${node.cpus}`;
  }
  return busy > node.cpus ? `${busy} threads on ${count(node.cpus, "CPU")}`
                          : `${busy} of ${count(node.cpus, "CPU")} busy`;
}

// Returns a short status text for a node.
function tellNode(node, small) {
  if (!node.up) {
    return [node.state.replace("-", " "), node.reason].filter(Boolean).join(": ");
  }
  const parts = [];
  if (node.guests > 0) {
    parts.push(count(node.guests, "guest"));
  }
  if (node.switches.includes("block")) {
    parts.push("takes no guests");
  }
  if (node.switches.includes("login")) {
    parts.push("login node");
  }
  if (node.switches.includes("owner")) {
    parts.push("its owner needs it");
  }
  if (node.switches.includes("lstay") || node.switches.includes("stay")) {
    parts.push("keeps its processes");
  }
  if (node.speed > 0 && !small) {
    parts.push(`speed ${node.speed.toFixed(1)}`);
  }
  return parts.join(" · ");
}

// Owner: the page. Calls `onProcess(key)` or `onNode(name)` on selection, and
// `onMore(name)` to list all processes of a node. In a large cluster only the
// visible cards are filled.
export class Cards {
  constructor(list, hooks) {
    this.list = list;
    this.hooks = hooks;
    this.chips = new Map();  // by process key
    this.past = null;
    this.observer = new IntersectionObserver((entries) => {
      for (const { target, isIntersecting } of entries) {
        target.onScreen = isIntersecting;
        if (isIntersecting && target.isConnected) {
          this.fillCard(target, target.node, false);
        }
      }
    }, { rootMargin: "100px" });
  }

  isShown(card) {
    return !this.small || Boolean(card?.onScreen);
  }

  update(view, past, charts) {
    this.small = view.nodes.length > kLargeCluster;
    this.list.classList.toggle("small", this.small);
    this.list.classList.toggle("few", view.nodes.length <= 4);
    this.past = past;
    const starts = this.placesOf(view.processes);
    keepFocus(() => {
      this.dropLeft(view.processes);
      keep(this.list, view.nodes, (node) => node.name,
        (node) => this.makeCard(node),
        (card, node) => this.fillCard(card, node, charts));
    });
    this.fly(starts);
  }

  makeCard(node) {
    const parts = {
      name: button(node.name, () => this.hooks.onNode(node.name), { class: "name" }),
      busy: make("span", { class: "cpus" }),
      state: make("p", { class: "state" }),
      chart: makeChart(),
      memory: make("span", { class: "memory" }),
      used: make("i", {}),
      chips: make("ul", { class: "chips", "aria-label": `Processes on ${node.name}` }),
      more: button("", () => this.hooks.onMore(node.name), { class: "more" }),
    };
    parts.chips.addEventListener("keydown", (event) => walk(parts.chips, event));
    const card = make("li", { class: "card", "data-node": node.name },
      make("div", { class: "head" }, make("h2", {}, parts.name), parts.busy),
      parts.chart,
      make("p", { class: "facts" },
        make("span", { class: "bar", "aria-hidden": "true" }, parts.used),
        parts.memory),
      parts.state, parts.chips, parts.more);
    card.parts = parts;
    this.observer.observe(card);
    return card;
  }

  fillCard(card, node, charts) {
    const { parts } = card;
    card.node = node;
    card.drawn = card.drawn && !charts;
    if (!this.isShown(card)) {
      return;
    }
    card.classList.toggle("down", !node.up);
    card.classList.toggle("full", node.busy > node.cpus + 0.5);
    setText(parts.busy, tellBusy(node, this.small));
    setText(parts.state, tellNode(node, this.small));
    setText(parts.memory, `${percent(node.used)} of ${bytes(node.memory)} memory`);
    const used = `${Math.round(100 * node.used)}%`;
    if (card.used !== used) {
      card.used = used;
      parts.used.style.setProperty("--part", used);
    }
    if (!card.drawn) {
      card.drawn = true;
      drawChart(parts.chart, this.past.loads.get(node.name) ?? []);
    }
    this.fillChips(parts, node);
  }

  // Existing chips keep their position; new ones are appended.
  fillChips(parts, node) {
    const most = this.small ? kMostSmallChips : kMostChips;
    let shown = parts.chips.childElementCount;
    let left = 0;
    for (const process of node.processes) {
      let item = this.chips.get(process.key);
      if (item?.parentNode !== parts.chips) {
        if (shown >= most) {
          item?.remove();
          this.chips.delete(process.key);
          left += 1;
          continue;
        }
        item ??= this.makeChip(process);
        item.firstElementChild.tabIndex = -1;
        parts.chips.append(item);
        shown += 1;
      }
      fillChip(item, process);
    }
    setText(parts.more, left > 0 ? `and ${left} more` : "");
    parts.more.hidden = left === 0;
    // Tab reaches one chip, and the arrow keys reach the others.
    if (parts.chips.tabbed?.parentNode?.parentNode !== parts.chips) {
      setTabbed(parts.chips, parts.chips.firstElementChild?.firstElementChild);
    }
  }

  makeChip(process) {
    const chip = button("", () => this.hooks.onProcess(process.key),
      { class: "chip", "data-process": process.key, tabindex: "-1" });
    chip.append(make("span", { class: "what" }), make("span", { class: "from" }));
    const item = make("li", {}, chip);
    this.chips.set(process.key, item);
    return item;
  }

  // Removes the chips of processes that exited or migrated to a card not shown.
  dropLeft(processes) {
    const cards = this.list.elementsByKey;
    const stay = new Set(processes.filter((process) =>
      this.chips.get(process.key)?.node === process.where || this.isShown(cards?.get(process.where)))
      .map((process) => process.key));
    for (const [key, item] of this.chips) {
      if (!stay.has(key)) {
        if (item.contains(document.activeElement)) {
          (item.nextElementSibling ?? item.previousElementSibling)
            ?.firstElementChild.focus({ preventScroll: true });
        }
        item.remove();
        this.chips.delete(key);
      }
    }
  }

  // Returns the screen positions of the chips that are about to change node.
  placesOf(processes) {
    const places = new Map();
    if (this.small || quiet.matches || this.list.offsetParent === null) {
      return places;
    }
    for (const process of processes) {
      const item = this.chips.get(process.key);
      if (item && item.node !== process.where && places.size < kMostFlights) {
        places.set(item, item.getBoundingClientRect());
      }
    }
    return places;
  }

  // Animates the chips from those positions to their new ones.
  fly(places) {
    for (const [item, from] of places) {
      if (!item.isConnected) {
        continue;
      }
      const to = item.getBoundingClientRect();
      const way = `translate(${from.left - to.left}px, ${from.top - to.top}px)`;
      // Animate only `transform`, which needs no layout for each frame.
      item.classList.add("flying");
      item.animate([{ transform: way }, { transform: "none" }],
        { duration: 600, easing: "ease-in-out" })
        .finished.finally(() => item.classList.remove("flying"));
    }
  }
}

function fillChip(item, process) {
  item.node = process.where;
  const text = describe(process);
  if (item.told === text && item.moving === process.moving) {
    return;
  }
  item.told = text;
  item.moving = process.moving;
  const chip = item.firstElementChild;
  const [what, from] = chip.children;
  setText(what, process.whole > 1 ? `${process.name} ×${process.whole}` : process.name);
  setText(from, process.away ? process.home : "");
  chip.title = text;
  chip.setAttribute("aria-label", text);
  chip.classList.toggle("guest", process.away);
  chip.classList.toggle("idle", tenths(process.cpu) === 0);
  chip.classList.toggle("moving", process.moving);
  chip.classList.toggle("locked", process.locked);
  chip.style.setProperty("--part", `${100 * tenths(process.cpu)}%`);
}

function setTabbed(chips, chip) {
  if (chips.tabbed) {
    chips.tabbed.tabIndex = -1;
  }
  if (chip) {
    chip.tabIndex = 0;
  }
  chips.tabbed = chip;
}

function walk(chips, event) {
  const item = event.target.closest("li");
  const next = {
    ArrowRight: item?.nextElementSibling,
    ArrowDown: item?.nextElementSibling,
    ArrowLeft: item?.previousElementSibling,
    ArrowUp: item?.previousElementSibling,
    Home: chips.firstElementChild,
    End: chips.lastElementChild,
  }[event.key];
  if (next) {
    event.preventDefault();
    setTabbed(chips, next.firstElementChild);
    next.firstElementChild.focus();
  }
}
