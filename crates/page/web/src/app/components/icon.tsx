// Line icons. They are decoration: the control around one carries the accessible name.

const PATHS = {
  close: "M6 6l12 12M18 6 6 18",
  edit: "M4 20l1-4L16 5l3 3L8 19z",
  plus: "M12 5v14M5 12h14",
  menu: "M4 7h16M4 12h16M4 17h16",
  more: "M5 12h.6M12 12h.6M19 12h.6",
  search: "M4 11a7 7 0 1 0 14 0 7 7 0 1 0-14 0M16 16l5 5",
  people:
    "M6 8a3.5 3.5 0 1 0 7 0 3.5 3.5 0 1 0-7 0M3 20a6.5 6.5 0 0 1 13 0M17 5a3.5 3.5 0 0 1 0 6.5M19 15q2 2 2 5",
  emoji: "M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M8.5 14.5q3.5 3.5 7 0M9 9.5v.5M15 9.5v.5",
  reply: "M9 7 4 12l5 5M4 12h10a6 6 0 0 1 6 6",
  thread: "M4 5h16v11H10l-4 4v-4H4zM8 9h8M8 12.5h5",
  copy: "M9 9h11v11H9zM5 15H4V4h11v1",
  link: "M9 15l6-6M11 7l2-2a4 4 0 0 1 6 6l-2 2M13 17l-2 2a4 4 0 0 1-6-6l2-2",
  pin: "M9 4h6l-1 6 4 4H6l4-4zM12 14v7",
  camera: "M4 8h3l2-3h6l2 3h3v11H4zM9 13a3 3 0 1 0 6 0 3 3 0 1 0-6 0",
  bell: "M6 16V11a6 6 0 0 1 12 0v5l2 2H4zM10 21h4",
  moon: "M20 14.5A8.5 8.5 0 0 1 9.5 4 8.5 8.5 0 1 0 20 14.5z",
  bookmark: "M7 4h10v17l-5-4-5 4z",
  check: "M5 12.5l4.5 4.5L19 7.5",
  unread: "M4 7h9M4 12h16M4 17h16M17 7a1.5 1.5 0 1 0 3 0 1.5 1.5 0 1 0-3 0",
  urgent: "M3 12a9 9 0 1 0 18 0 9 9 0 1 0-18 0M12 7.5V13M12 16.2v.3",
  trash: "M5 7h14M10 7V4h4v3M7 7l1 13h8l1-13",
};

export type IconName = keyof typeof PATHS;

export const Icon = ({ name }: { name: IconName }) => <Glyph path={PATHS[name]} />;

/** An icon with any path on a grid of 24 by 24. */
export function Glyph({ path }: { path: string }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={path} />
    </svg>
  );
}

interface ButtonProps {
  icon: IconName;
  /** The accessible name and the tooltip. */
  label: string;
  opensDialog?: boolean;
  /** Whether a click leaves the focus where it is. */
  keepsFocus?: boolean;
  /** Makes it a toggle. */
  isPressed?: boolean;
  onClick: (button: Element) => void;
}

/** A button that shows only an icon. */
export function IconButton({ icon, label, opensDialog, keepsFocus, isPressed, onClick }: ButtonProps) {
  return (
    <button
      type="button"
      class="icon-button"
      aria-label={label}
      title={label}
      aria-haspopup={opensDialog ? "dialog" : undefined}
      aria-pressed={isPressed}
      onMouseDown={(event) => keepsFocus && event.preventDefault()}
      onClick={(event) => onClick(event.currentTarget)}
    >
      <Icon name={icon} />
    </button>
  );
}
