// Generated from crates/protocol. To update:
// CHATTY_TYPES=write cargo test -p chatty-page

export const NICK_CHARS_MAX = 32;
export const TOPIC_BYTES_MAX = 1024;
export const FULL_NAME_CHARS_MAX = 64;
export const CHAT_NAME_CHARS_MAX = 64;
export const SECTION_CHARS_MAX = 40;
export const GROUP_MAX = 30;
export const INVITED_MAX = 10000;
export const MEMBERS_MAX = 64;
export const EDITORS_MAX = 16;
export const REASON_BYTES_MAX = 600;
export const OFFSETS_MAX = 16;
export const AHEAD_MAX_DAYS = 366;
export const APP_INPUT_CHARS_MAX = 3000;
export const OPTIONS_MAX = 10;
export const EMOJI_NAME_BYTES_MAX = 32;
export const IMAGE_BYTES_MAX = 16384;
export const IMAGE_PIXELS_MAX = 512;
