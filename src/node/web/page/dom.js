// Helpers that create and update DOM elements. Data from the cluster is always
// inserted as text, never as markup.

// make("button", {class: "x", type: "button", onclick: f}, "text", element)
export function make(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (name.startsWith("on")) {
      element.addEventListener(name.slice(2), value);
    } else if (value === true) {
      element.setAttribute(name, "");
    } else if (value !== false && value !== undefined) {
      element.setAttribute(name, value);
    }
  }
  element.append(...children);
  return element;
}

export function button(text, onclick, properties = {}) {
  return make("button", { type: "button", onclick, ...properties }, text);
}

// Skips unchanged text to avoid layout work.
export function setText(element, text) {
  if (element.textContent !== text) {
    element.textContent = text;
  }
}

// Runs `change` and restores the focus. A moved element loses the focus, so
// keyboard users would otherwise have to start over every second.
export function keepFocus(change) {
  const focused = document.activeElement;
  change();
  if (focused !== document.activeElement && focused?.isConnected) {
    focused.focus({ preventScroll: true });
  }
}

// Syncs the children of `parent` with `items`, in order, reusing elements by
// key. `create` builds an element and `update` fills it.
export function keep(parent, items, keyOf, create, update) {
  const before = parent.elementsByKey ?? new Map();
  const after = new Map(items.map((item) => [keyOf(item), item]));
  for (const [key, element] of before) {
    if (!after.has(key)) {
      element.remove();
    }
  }
  keepFocus(() => {
    let next = parent.firstElementChild;
    for (const [key, item] of after) {
      const element = before.get(key) ?? create(item);
      after.set(key, element);
      update(element, item);
      if (element === next) {
        next = next.nextElementSibling;
      } else {
        parent.insertBefore(element, next);
      }
    }
  });
  parent.elementsByKey = after;
}
