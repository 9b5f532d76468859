// Commands that take a password, which must not be typed into the composer.

/** The password command that opened the dialog, with the arguments typed so far. */
export interface PasswordIntent {
  to: "register" | "log_in" | "change";
  /** Empty if the command takes no name. */
  name: string;
  password: string;
}

/** Trailing spaces are part of a password, but a line break that was pasted with it is not. */
const firstLine = (pasted: string) => pasted.replace(/[\r\n].*/s, "");

/** Recognizes the start of a password command, such as `/login ann `, so that a masked field can take over. */
export function passwordIntentOf(typed: string): PasswordIntent | null {
  const present = /^\s*\/pass(?:word|wd)?\s+(.*)$/is.exec(typed)?.[1];
  if (present !== undefined) return { to: "change", name: "", password: firstLine(present) };
  const found = /^\s*\/(register|signup|login|signin)\s+@?(\S+)\s+(.*)$/is.exec(typed);
  if (!found) return null;
  const [, command = "", name = "", password = ""] = found;
  return { to: /in$/i.test(command) ? "log_in" : "register", name, password: firstLine(password) };
}
