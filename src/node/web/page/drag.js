// Drag and drop of a process onto a node. On a touch screen, dragging scrolls
// instead; the menu offers the same action.

const kFar = 6;  // pixels of movement that turn a click into a drag

// Owner: the page. Calls `onDrop(key, node)` on a drop.
export function letDrag(area, onDrop) {
  let drag = null;

  function nodeAt(event) {
    const card = document.elementFromPoint(event.clientX, event.clientY)?.closest("[data-node]");
    return card?.classList.contains("down") ? null : card;
  }

  function mark(card) {
    if (drag.over !== card) {
      drag.over?.classList.remove("over");
      card?.classList.add("over");
      drag.over = card;
    }
  }

  function begin() {
    const { chip } = drag;
    drag.ghost = chip.cloneNode(true);
    drag.ghost.classList.add("ghost");
    drag.ghost.inert = true;
    document.body.append(drag.ghost);
    document.body.classList.add("dragging");
  }

  function end() {
    mark(null);
    drag.ghost?.remove();
    document.body.classList.remove("dragging");
    drag = null;
  }

  area.addEventListener("pointerdown", (event) => {
    const chip = event.target.closest(".chip");
    if (chip && event.button === 0 && event.pointerType !== "touch") {
      drag = { chip, x: event.clientX, y: event.clientY, ghost: null, over: null };
    }
  });
  window.addEventListener("pointermove", (event) => {
    if (!drag) {
      return;
    }
    if (!drag.ghost) {
      if (Math.hypot(event.clientX - drag.x, event.clientY - drag.y) < kFar) {
        return;
      }
      begin();
    }
    drag.ghost.style.translate = `${event.clientX + 8}px ${event.clientY + 8}px`;
    mark(nodeAt(event));
  });
  window.addEventListener("pointerup", (event) => {
    if (!drag?.ghost) {
      drag = null;
      return;
    }
    const card = nodeAt(event);
    const { chip } = drag;
    end();
    // Suppress the click that follows the drop.
    window.addEventListener("click", stop, { capture: true, once: true });
    setTimeout(() => window.removeEventListener("click", stop, { capture: true }));
    if (card && !card.contains(chip)) {
      onDrop(chip.dataset.process, card.dataset.node);
    }
  });
  window.addEventListener("pointercancel", () => drag && end());
  window.addEventListener("keydown", (event) => {
    if (event.key === "Escape" && drag) {
      end();
    }
  });
}

function stop(event) {
  event.stopPropagation();
  event.preventDefault();
}
