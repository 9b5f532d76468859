# Refusals about profiles, photos and custom emoji.

image-too-large = the image is larger than { $limit } KiB; scale it down first
image-wrong-format = use a PNG, JPEG, GIF or WebP image
image-damaged = the image is damaged or incomplete; save it again
image-too-many-pixels = the image is wider or taller than { $limit } pixels; scale it down first
custom-emoji-unknown = no emoji is named :{ $name }:
custom-emoji-name-invalid = an emoji's name has up to { $limit } lowercase letters, digits, - and _, with at least one letter
custom-emoji-name-taken = :{ $name }: already exists; choose another name
custom-emoji-limit = the limit of { $limit } custom emoji is reached; remove some first
custom-emoji-not-yours = only administrators and the person who added an emoji can remove it
profiles-too-many = request at most { $limit } profiles at once
profile-name-too-long = a name can have up to { $limit } characters
profile-name-no-letter = a name needs at least one letter or digit
profile-name-reserved = a name can't contain @, ~ or a tag such as (bot)
profile-title-too-long = a title can have up to { $limit } characters
profile-time-zone-invalid = use a time zone such as Europe/Berlin
profile-status-too-long = a status can have up to { $limit } characters
profile-status-emoji-invalid = a status takes one standard emoji, such as 🌴
