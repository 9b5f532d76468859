// The browser's Back button and gesture: each step closes the topmost layer, such as a dialog. With no layer left, Back
// leaves the app.
//
// The history has an entry for each layer. A layer that closes in another way leaves its entry for the next one, because
// going back by script is asynchronous and can cancel a reload.

import { useLayoutEffect, useRef } from "preact/hooks";

/** What Back does for each layer, the topmost last. */
const layers: { current: () => void }[] = [];

/** How many of our entries lie below the current one. */
const depthNow = () => (history.state as { depth?: number } | null)?.depth ?? 0;
let depth = depthNow();

function addEntries(): void {
  // A link in the address may hold a secret. It must be removed first, or it would stay in the history.
  if (location.hash) return;
  depth = depthNow();
  while (depth < layers.length) history.pushState({ depth: (depth += 1) }, "");
}

addEventListener("popstate", () => {
  const isForward = depthNow() > depth;
  depth = depthNow();
  // Opening a link fires this event, too.
  if (isForward || location.hash) return;
  const top = layers.pop();
  if (top) top.current();
  else history.back();
});

/** Makes the component a layer, unless `onBack` is null. A `bottom` layer is the last one that Back reaches. */
export function useBack(onBack: (() => void) | null, position: "top" | "bottom" = "top"): void {
  const layer = useRef<() => void>(() => undefined);
  if (onBack) layer.current = onBack;
  const isLayer = onBack !== null;
  useLayoutEffect(() => {
    if (!isLayer) return undefined;
    layers.splice(position === "top" ? layers.length : 0, 0, layer);
    return () => {
      if (layers.includes(layer)) layers.splice(layers.indexOf(layer), 1);
    };
  }, [isLayer, position]);
  useLayoutEffect(addEntries);
}
