"use strict";
// Every text of a result enters the page as a text node, never as markup.
const make = (tag, properties, ...children) => {
  const element = Object.assign(document.createElement(tag), properties);
  element.append(...children);
  return element;
};
const byId = id => document.getElementById(id);
const signs = {
  "+": { look: "+", style: "pass", says: "passed" },
  "!": { look: "!", style: "fail", says: "violated" },
  "w": { look: "w", style: "unknown", says: "gave a warning" },
  "?": { look: "?", style: "unknown", says: "the fault fired, but the trial has no verdict" },
  "-": { look: "-", style: "unknown", says: "the fault did not fire" },
  ".": { look: "o", style: "", says: "not tried" },
  "·": { look: "·", style: "left", says: "not worth a trial" },
};
const { texts, columns, rows: packed } = JSON.parse(byId("grid").textContent);
const rows = packed.map(([run, exchange, ...rest]) => {
  const cells = [];
  while (rest.length) {
    const [column, moment, fault, sign, reason, violation] = rest.splice(0, 6);
    cells.push({ column, violation, moment: texts[moment], fault: texts[fault], sign: texts[sign], reason: texts[reason] });
  }
  return { run: texts[run], exchange: texts[exchange], cells };
});

function cellButton(row, cell) {
  const { look, style, says } = signs[cell.sign];
  const words = `${cell.fault} (${cell.moment}) at ${row.exchange}: ${says}${cell.reason && ": " + cell.reason}. `;
  const tell = () => byId("cell").replaceChildren(words,
    cell.violation ? make("a", { href: "#v" + cell.violation, onclick: () => show("v" + cell.violation) }, "Violation " + cell.violation) : "");
  return make("button", { className: "sign " + style, ariaLabel: words, tabIndex: -1, onfocus: tell, onclick: tell }, look);
}

function show(id) {
  if (byId(id)) byId(id).open = true;
}

// A table is one stop of the Tab key, and the arrow keys move within it.
function move(event) {
  const from = event.target, line = from.closest("tr");
  const way = {
    ArrowLeft: [line, -1], ArrowRight: [line, 1], ArrowUp: [line.previousElementSibling, 0], ArrowDown: [line.nextElementSibling, 0],
  }[event.key];
  if (event.key === "Enter") byId("cell").querySelector("a")?.click();
  if (!way) return;
  event.preventDefault();
  const there = way[0]?.querySelectorAll("button") ?? [];
  const to = there[Math.min([...line.querySelectorAll("button")].indexOf(from) + way[1], there.length - 1)];
  if (!to) return;
  from.tabIndex = -1;
  to.tabIndex = 0;
  to.focus();
}

function table(list) {
  const used = [...columns.keys()].filter(i => list.some(row => row.cells.some(cell => cell.column === i)));
  const whole = make("table", { onkeydown: move },
    make("tr", {}, ...["message", ...used.map(i => columns[i])].map(name => make("th", { scope: "col" }, name))),
    ...list.map(row => make("tr", {}, make("th", { scope: "row" }, row.exchange),
      ...used.map(i => make("td", {}, ...row.cells.filter(cell => cell.column === i).map(cell => cellButton(row, cell)))))));
  whole.querySelector("button").tabIndex = 0;
  return make("div", { className: "wide" }, whole);
}

// A run is drawn when it is opened, so that thousands of cells do not delay the page.
function draw() {
  const few = 150, text = byId("filter").value.toLowerCase(), wanted = byId("show").value;
  const shown = rows.filter(row => row.exchange.toLowerCase().includes(text) && row.cells.some(cell => wanted.includes(cell.sign)));
  const runs = [...new Set(shown.map(row => row.run))].map((run, i) => {
    const list = shown.filter(row => row.run === run);
    const violated = list.flatMap(row => row.cells).filter(cell => cell.sign === "!").length;
    const part = make("details", { open: (i === 0 ? list : shown).length <= (i === 0 ? few : few / 5) },
      make("summary", {}, run + " ", make("small", {}, `messages: ${list.length}, violated cells: ${violated}`)));
    part.ontoggle = () => part.open && part.children.length === 1 && part.append(table(list));
    part.ontoggle();
    return part;
  });
  byId("matrix").replaceChildren(...(runs.length ? runs : ["No message matches."]));
  byId("cell").replaceChildren();
}

if (rows.length) {
  byId("legend").append(...Object.values(signs).map(s => make("span", {}, make("b", { className: "sign " + s.style }, s.look), " " + s.says)));
  byId("filter").oninput = byId("show").onchange = draw;
  draw();
}
for (const block of document.querySelectorAll(".copy")) {
  const button = make("button", {}, "Copy");
  button.onclick = () => {
    getSelection().selectAllChildren(block); // for a browser that refuses the clipboard
    navigator.clipboard?.writeText(block.textContent).then(() => button.textContent = "Copied", () => button.textContent = "Selected");
  };
  block.after(button);
}
for (const link of document.querySelectorAll("#map a")) link.onclick = () => show(link.hash.slice(1));
show(location.hash.slice(1));
