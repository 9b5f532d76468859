// The dialog in which users edit their own profile.

import type { JSX } from "preact";
import { useEffect, useMemo, useRef, useState } from "preact/hooks";
import { t } from "../../i18n";
import type { Profile } from "../../types";
import { Avatar } from "../components/avatar";
import { Dialog } from "../components/dialog";
import { Field } from "../components/request-form";
import { localTimeZone } from "../util/time-zone";
import { type Crop, PhotoCropper, cropAround } from "./photo-cropper";
import { readImage, shrinkPhoto } from "./shrink-image";
import { changePeople } from "./store";
import { usePeople } from "./use-people";
import { useTask } from "./use-task";

type PhotoEdit = Crop | "unchanged" | "removed";

/** `me` is the user's nickname. An old server can change nothing else. */
export function EditProfileDialog({ me, onClose }: { me: string; onClose: () => void }): JSX.Element {
  const people = usePeople();
  const profile = people.isSupported() ? people.me() : null;
  // Untouched fields are null and aren't sent, so that changes from another device survive.
  const [name, setName] = useState<string | null>(null);
  const [title, setTitle] = useState<string | null>(null);
  const [nick, setNick] = useState<string | null>(null);
  const [chosenZone, setZone] = useState<string | null>(null);
  const [photo, setPhoto] = useState<PhotoEdit>("unchanged");
  const zone = chosenZone ?? (profile?.time_zone === "" ? localTimeZone() : null);
  const saving = useTask();

  const save = async (): Promise<void> => {
    const handle = nick?.trim().replace(/^@/, "") ?? me;
    if (handle !== me) await changePeople({ set_nick: handle });
    if ((name ?? title ?? zone) !== null)
      await changePeople({ update_profile: { name, title, time_zone: zone } });
    if (photo !== "unchanged")
      await changePeople({
        set_photo: photo === "removed" ? null : await shrinkPhoto(photo.image, photo.region),
      });
    onClose();
  };
  return (
    <Dialog name={t("people-edit-profile")} variant="centered" onClose={onClose}>
      <h2>{t("people-edit-profile")}</h2>
      <form
        onSubmit={(event) => {
          event.preventDefault();
          saving.run(save);
        }}
      >
        {profile && <PhotoField {...{ profile, photo, setPhoto }} />}
        {profile && (
          <Field name={t("people-full-name")} value={name ?? profile.name} set={setName} fill="name" />
        )}
        <div>
          <Field name={t("people-handle")} value={nick ?? me} set={setNick} />
          <small class="field-hint">{t("people-handle-hint")}</small>
        </div>
        {profile && (
          <Field
            name={t("people-job-title")}
            value={title ?? profile.title}
            set={setTitle}
            fill="organization-title"
          />
        )}
        {profile && <TimeZoneField zone={zone ?? profile.time_zone} setZone={setZone} />}
        {saving.alert}
        <button class="primary" aria-disabled={saving.isRunning}>
          {t("people-save")}
        </button>
      </form>
    </Dialog>
  );
}

interface PhotoProps {
  profile: Profile;
  photo: PhotoEdit;
  setPhoto: (photo: PhotoEdit) => void;
}

function PhotoField({ profile, photo, setPhoto }: PhotoProps): JSX.Element {
  const picker = useRef<HTMLInputElement>(null);
  const reading = useTask();
  const crop = typeof photo === "object" ? photo : null;
  const shown = photo === "removed" ? { ...profile, photo: null } : profile;
  useEffect(() => () => crop?.image.close(), [crop?.image]);
  return (
    <div class="photo-field">
      {crop ? <PhotoCropper crop={crop} onChange={setPhoto} /> : <Avatar {...shown} size="large" />}
      <div class="profile-buttons">
        <button type="button" class="secondary" onClick={() => picker.current?.click()}>
          {t("people-choose-photo")}
        </button>
        {(crop ?? shown.photo) && (
          <button type="button" class="secondary" onClick={() => setPhoto("removed")}>
            {t("people-remove-photo")}
          </button>
        )}
      </div>
      <input
        ref={picker}
        type="file"
        accept="image/*"
        hidden
        onChange={({ currentTarget: input }) => {
          const file = input.files?.[0];
          if (file) reading.run(async () => setPhoto(cropAround(await readImage(file))));
          input.value = "";
        }}
      />
      {reading.alert}
    </div>
  );
}

function TimeZoneField({ zone, setZone }: { zone: string; setZone: (zone: string) => void }): JSX.Element {
  const options = useMemo(() => {
    const zones = new Set([localTimeZone(), zone, ...Intl.supportedValuesOf("timeZone")]);
    return [...zones].sort().map((name) => (
      <option key={name} value={name} translate={false}>
        {name.replaceAll("_", " ")}
      </option>
    ));
  }, [zone]);
  return (
    <label>
      <small>{t("people-time-zone")}</small>
      <select value={zone} onChange={(event) => setZone(event.currentTarget.value)}>
        {options}
      </select>
    </label>
  );
}
