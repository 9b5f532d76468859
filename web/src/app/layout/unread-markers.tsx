// Points to the unread rows above and below the visible part of the sidebar. Each such row has `data-mentions`.

import type { JSX, RefObject } from "preact";
import { useEffect, useState } from "preact/hooks";

import { t } from "../../i18n";

type Side = "above" | "below";

const mentionsOf = (row: HTMLElement): number => Number(row.dataset.mentions);

/** The rows that are out of view on one side, nearest first. */
function hiddenRows(list: HTMLElement | null, side: Side): HTMLElement[] {
  if (!list) return [];
  const frame = list.getBoundingClientRect();
  const rows = [...list.querySelectorAll<HTMLElement>("[data-mentions]")].filter((row) => {
    const { top, height } = row.getBoundingClientRect();
    return side === "above" ? top + height / 2 < frame.top : top + height / 2 > frame.bottom;
  });
  return side === "above" ? rows.reverse() : rows;
}

export function UnreadMarker({
  list,
  side,
}: {
  list: RefObject<HTMLElement | null>;
  side: Side;
}): JSX.Element | null {
  /** Null if nothing there is unread. */
  const [mentions, setMentions] = useState<number | null>(null);
  useEffect(() => {
    const element = list.current;
    if (!element) return undefined;
    const measure = (): void => {
      const rows = hiddenRows(element, side);
      setMentions(rows.length > 0 ? rows.reduce((sum, row) => sum + mentionsOf(row), 0) : null);
    };
    const sizes = new ResizeObserver(measure);
    const changes = new MutationObserver(measure);
    sizes.observe(element);
    changes.observe(element, { subtree: true, childList: true, attributeFilter: ["data-mentions"] });
    element.addEventListener("scroll", measure);
    return () => {
      sizes.disconnect();
      changes.disconnect();
      element.removeEventListener("scroll", measure);
    };
  }, []);
  if (mentions === null) return null;
  const reveal = (): void => {
    const rows = hiddenRows(list.current, side);
    const row = rows.find(mentionsOf) ?? rows[0];
    row?.scrollIntoView({ block: "center" });
    row?.focus();
  };
  return (
    <button class={`beyond ${side}${mentions > 0 ? " has-mentions" : ""}`} onClick={reveal}>
      {mentions > 0 ? t("unread-more-mentions", { count: mentions }) : t("unread-more")}{" "}
      {side === "above" ? "↑" : "↓"}
    </button>
  );
}
