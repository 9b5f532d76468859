# shellcheck shell=bash disable=SC2154,SC2034
# The ship's clock is 20 days ahead while it is cut off, and is corrected afterwards.
main_site 1
add_site 2 ship
as ann 1 join deck >&2
as bob 2 join deck >&2
link 2 cut
ahead="LD_PRELOAD=$(echo /usr/lib/*/faketime/libfaketime.so.1) FAKETIME=+20d FAKETIME_DONT_FAKE_MONOTONIC=1"
unit=$work/10.0.0.2/etc/systemd/system/chatty.service
sed -i.right "s|^ExecStart=|&/usr/bin/env $ahead |" "$unit"
on 2 'mount -t tmpfs none /dev/shm && systemctl restart chatty'
within 30 as bob 2 topic deck 'from the future' >&2
link 2 satellite
within 90 prints 'from the future' as ann 1 topic deck
within 60 prints site_clock_ahead on 1 chatty health
echo '=== result'
as ann 1 topic deck 'from the shore' >&2
as ann 1 topic deck --json | jq -r .topic
sent=$(as ann 1 send deck now >&2 && as ann 1 history deck --json | jq -r 'select(.text == "now").time')
echo "the shore's clock stayed: $(($(date +%s --date "$sent") - $(date +%s) < 600))"
mv "$unit.right" "$unit"
on 2 'chatty-server stop && chatty-server reset-clock && chatty-server start' >&2
within 90 on 1 chatty health >&2
within 60 prints 'from the shore' as bob 2 topic deck
within 60 as bob 2 send deck corrected >&2
