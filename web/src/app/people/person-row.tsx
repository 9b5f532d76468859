// Parts of lists of people.

import type { JSX } from "preact";
import { t } from "../../i18n";
import type { PeopleSearch, Profile } from "../../types";
import { Avatar } from "../components/avatar";
import { ExternalTag } from "../external/external-tag";
import { tagText } from "./names";
import { StatusEmoji } from "./status";

/** `@cid · Chief engineer`. */
export function HandleAndTitle({ nick, title }: { nick: string; title?: string | undefined }): JSX.Element {
  return (
    <small>
      <bdi>@{nick}</bdi>
      {title && " · "}
      {title && <bdi>{title}</bdi>}
    </small>
  );
}

/** The content of a row. It always has the handle, so that nobody picks the wrong person. */
export function PersonRow({ person }: { person: Profile }): JSX.Element {
  return (
    <>
      <Avatar {...person} hasPresence />
      <span class="person-text">
        <span class="person-line">
          <bdi>{person.name || person.nick}</bdi>
          {person.is_app && " "}
          {person.is_app && <small class="tag">{tagText("app")}</small>}
          <ExternalTag profile={person} /> {person.status && <StatusEmoji {...person.status} />}
        </span>{" "}
        <HandleAndTitle {...person} />
      </span>
    </>
  );
}

/** Why a list is empty or may be incomplete. */
export function searchNote({ status }: PeopleSearch, count: number): string {
  if (typeof status === "object") return status.failed;
  if (count > 0) return "";
  return status === "pending" ? t("people-searching") : t("people-none-found");
}
