// How a component moves around the app. `App` provides one object for its whole life, so using it causes no renders.

import { createContext } from "preact";
import { useContext } from "preact/hooks";
import type { Action, Request } from "../types";
import type { DialogState } from "./dialogs/active-dialog";
import type { PanelName } from "./routing/route";

export interface Navigation {
  act: (action: Action) => void;
  /** Performs an action that leads to a conversation, and closes whatever would hide it. */
  go: (action: Action) => void;
  /** Sends a request whose result appears in the timeline. */
  send: (request: Request) => void;
  /** Replaces the open dialog, or closes it. */
  openDialog: (dialog: DialogState | null) => void;
  openPanel: (panel: { kind: Exclude<PanelName, "thread">; value?: string }) => void;
  closePanel: () => void;
  /** Shows a phone's list of conversations. */
  openHome: () => void;
  /** Closes whatever hides the conversation in a narrow window, except its thread. */
  uncover: () => void;
}

export const NavigationContext = createContext<Navigation | null>(null);

export function useNavigation(): Navigation {
  const navigation = useContext(NavigationContext);
  if (!navigation) throw new Error("useNavigation needs an App above it");
  return navigation;
}
