// Area chart of a node's load over the last few minutes. The horizontal line
// marks the load at which all CPUs are busy.

const kWidth = 120;
const kHeight = 32;
const kPoints = 60;
const kSvg = "http://www.w3.org/2000/svg";

function part(name, attributes) {
  const element = document.createElementNS(kSvg, name);
  for (const [key, value] of Object.entries(attributes)) {
    element.setAttribute(key, value);
  }
  return element;
}

export function makeChart() {
  const chart = part("svg", {
    viewBox: `0 0 ${kWidth} ${kHeight}`, preserveAspectRatio: "none",
    class: "chart", "aria-hidden": "true",
  });
  chart.append(part("path", { class: "area" }), part("path", { class: "line" }),
    part("path", { class: "full" }));
  return chart;
}

// `loads` in percent, the newest last.
export function drawChart(chart, loads) {
  const [area, line, full] = chart.children;
  const top = Math.max(125, ...loads);
  const y = (load) => (kHeight - (kHeight - 2) * load / top).toFixed(1);
  const step = kWidth / (kPoints - 1);
  const x = (index) => ((kPoints - loads.length + index) * step).toFixed(1);
  const points = loads.map((load, index) => `${x(index)} ${y(load)}`).join("L");
  line.setAttribute("d", points ? `M${points}` : "");
  area.setAttribute("d", points
    ? `M${points}L${kWidth} ${kHeight}L${x(0)} ${kHeight}Z` : "");
  full.setAttribute("d", `M0 ${y(100)}H${kWidth}`);
}
