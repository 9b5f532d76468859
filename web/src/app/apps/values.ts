// What a user has entered in some blocks. It stays in this tab, so it outlasts a server and an update of the view.

import { useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { AppControl, AppPart } from "../../types";
import { store } from "../people/store";

/** For how many messages the input is kept while they are off screen. */
const MESSAGES_MAX = 200;
const NUMBER = /^-?\d+(\.\d+)?$/;

export const controlsOf = (parts: AppPart[]): AppControl[] =>
  parts
    .flatMap(({ blocks }) => blocks)
    .flatMap((block) => {
      if (block === "divider") return [];
      if ("section" in block) return block.section.accessory ?? [];
      if ("input" in block) return block.input.control;
      return "actions" in block ? block.actions : [];
    });

export const isForRooms = ({ kind }: AppControl): boolean => kind === "room" || kind === "rooms";
const isNumeric = ({ kind }: AppControl): boolean => kind === "integer" || kind === "decimal";

/** What a menu offers. For rooms, that is the user's own and those that the app has preselected. */
export function optionsOf(control: AppControl): AppControl["choices"] {
  if (!isForRooms(control)) return control.choices;
  const own = store.conversations.flatMap(({ id, name, group, is_archived: isArchived }) =>
    "room" in id && !group && !isArchived ? { value: id.room, label: name, description: "", url: "" } : [],
  );
  const others = control.choices.filter(
    ({ value, label }) => label && own.every((room) => room.value !== value),
  );
  return [...own, ...others].sort((first, second) => first.label.localeCompare(second.label));
}

/** A number may be typed with a decimal comma. */
const normalised = (control: AppControl, value: string): string =>
  isNumeric(control) ? value.trim().replace(",", ".") : value;

/** What keeps a form with these values from being submitted. */
export function problemOf(control: AppControl, values: string[]): string | null {
  const { kind, min, max } = control;
  if (kind === "unsupported") return control.is_required ? t("apps-cannot-complete") : null;
  const [typed] = values;
  if (typed === undefined || typed.trim() === "") return control.is_required ? t("apps-required") : null;
  const value = normalised(control, typed);
  const isMalformed =
    (isNumeric(control) && !NUMBER.test(value)) ||
    (kind === "integer" && value.includes(".")) ||
    (kind === "email" && !/^[^@\s]+@[^@\s]+$/.test(value)) ||
    (kind === "url" && !/^https?:\/\/\S+$/i.test(value));
  if (isMalformed) return t("apps-invalid");
  const isSeveral = ["multi_select", "checkboxes", "users", "rooms"].includes(kind);
  const amount = isNumeric(control) ? Number(value) : isSeveral ? values.length : value.length;
  if (min && amount < Number(min))
    return isNumeric(control) ? t("apps-at-least", { min }) : t("apps-too-short", { min });
  return max && amount > Number(max) ? t("apps-at-most", { max }) : null;
}

export interface Values {
  of: (control: AppControl) => string[];
  set: (control: AppControl, values: string[]) => void;
  /** Those of all controls, for a request. A number that isn't finished is left out. */
  all: () => string[][];
  isChanged: boolean;
}

/**
 * What must stay the same in an update for the user's input to stay. An ID that the app didn't choose is only a position.
 * Outside a form, a new initial value is how an app changes what it shows.
 */
function identityOf({ key, label, choices, initial }: AppControl, isForm: boolean): string {
  return JSON.stringify([key, key.includes("\n_") && [label, choices], !isForm && initial]);
}

type Entered = Map<string, string[]>;

/** By the message's link, from the one that was changed longest ago. */
const inMessages = new Map<string, Entered>();

function keep(link: string, entered: Entered): void {
  inMessages.delete(link);
  inMessages.set(link, entered);
  for (const old of [...inMessages.keys()].slice(0, -MESSAGES_MAX)) inMessages.delete(old);
}

export function useValues(parts: AppPart[], place: "form" | "home" | { message: string }): Values {
  const isForm = place === "form";
  const link = typeof place === "string" ? null : place.message;
  // A change and the request that reports it happen before the next render.
  const entered = useRef<Entered>(inMessages.get(link ?? "") ?? new Map<string, string[]>()).current;
  const [changes, setChanges] = useState(0);
  // A value must not come back when an app returns to an earlier initial one.
  if (!isForm) {
    const current = new Set(controlsOf(parts).map((control) => identityOf(control, false)));
    for (const identity of entered.keys()) if (!current.has(identity)) entered.delete(identity);
  }
  const of = (control: AppControl): string[] => {
    const values = entered.get(identityOf(control, isForm)) ?? control.initial;
    const isMenu = isForRooms(control) || (control.choices.length > 0 && !control.kind.startsWith("user"));
    if (!isMenu) return values;
    // An update may have removed an option.
    const offered = new Set(optionsOf(control).map(({ value }) => value));
    return values.filter((value) => offered.has(value));
  };
  const sent = (control: AppControl): string[] =>
    of(control)
      .map((value) => normalised(control, value))
      .filter((value) => !isNumeric(control) || NUMBER.test(value));
  return {
    of,
    set: (control, values) => {
      entered.set(identityOf(control, isForm), values);
      if (link !== null) keep(link, entered);
      setChanges((count) => count + 1);
    },
    all: () => controlsOf(parts).map(sent),
    isChanged: changes > 0,
  };
}
