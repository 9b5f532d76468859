// The people model, until `types.ts` is generated with it.
import "./types";
declare module "./types" {
  export interface ProfileStatus {
    emoji: string;
    text: string;
    expires_ms: number | null;
  }
  export interface Profile {
    account: string;
    nick: string;
    name: string;
    title: string;
    time_zone: string;
    status: ProfileStatus | null;
    photo: string | null;
    is_name_ambiguous: boolean;
    is_online: boolean;
  }
  export interface PeopleSearch {
    query: string;
    people: Profile[];
    has_more: boolean;
    status: RequestStatus;
  }
  export interface CustomEmoji {
    name: string;
    image: string;
    can_remove: boolean;
  }
  export interface PeopleState {
    is_supported: boolean;
    me: Profile | null;
    profiles: Profile[];
    searches: PeopleSearch[];
    blocked: string[];
    emoji: CustomEmoji[];
    image_ticket: string | null;
    change: RequestStatus;
  }
  export type PeopleChange =
    | { update_profile: { name: string | null; title: string | null; time_zone: string | null } }
    | { set_nick: string }
    | { set_status: ProfileStatus | null }
    | { set_photo: number[] | null }
    | { set_blocked: [string, boolean] }
    | { add_emoji: [string, number[]] }
    | { remove_emoji: string };
  export type PeopleAction =
    | { show: { accounts: string[]; nicks: string[] } }
    | { search: string[] }
    | { search_more: string }
    | { change: PeopleChange };
}
