// Long presses on a touch screen. iOS fires no `contextmenu` event for them, so they are timed here.

/** How long a finger must rest. */
const PRESS_MS = 450;
/** How far it may move meanwhile. */
const SLOP_PX = 10;

let press: { x: number; y: number; timer: ReturnType<typeof setTimeout> } | undefined;
/** Whether the finger of a long press is still down. */
let isHeld = false;

function cancel(): void {
  clearTimeout(press?.timer);
  press = undefined;
}

/** Event handlers that call `onLongPress` with the pressed element. Links and players keep their own gestures. */
export function longPress(onLongPress: (target: Element) => void) {
  return {
    onPointerDown: ({ pointerType, isPrimary, target, clientX: x, clientY: y }: PointerEvent) => {
      cancel();
      isHeld = false;
      if (pointerType !== "touch" || !isPrimary || !(target instanceof Element)) return;
      if (target.closest("a[target], audio")) return;
      const timer = setTimeout(() => {
        press = undefined;
        isHeld = true;
        onLongPress(target);
      }, PRESS_MS);
      press = { x, y, timer };
    },
    onPointerMove: ({ clientX, clientY }: PointerEvent) => {
      if (press && Math.hypot(clientX - press.x, clientY - press.y) > SLOP_PX) cancel();
    },
    onPointerUp: cancel,
    onPointerCancel: cancel,
    onTouchEnd: (event: TouchEvent) => {
      // Otherwise lifting the finger would click whatever has opened under it.
      if (isHeld && event.cancelable) event.preventDefault();
      isHeld = false;
    },
    onContextMenu: (event: Event) => {
      if (press || isHeld) event.preventDefault();
    },
  };
}
