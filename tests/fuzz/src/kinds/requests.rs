//! Sample client requests.

use chatty_core::chat::features::timeline::files::SendFile;
use chatty_core::chat::features::{
    Close, History, Keep, Kick, ListRooms, Mark, Nick, Open, Role, Topic, Who,
};
use chatty_core::event::Retention;
use chatty_core::id::{Mid, RequestId};
use chatty_core::session::{self as s, Level, Request};
use chatty_core::time::Hlc;

use super::{RANKS, attachment, every, key, room as room_id, targets, text, vector};

every! {
    DIRECTS: s::Direct = Ignore Take;
    MODES: s::Mode = Join Watch;
    CLOSE_MODES: s::CloseMode = Leave Keep;
    LEVELS: Level = Stored Replicated;
}

const REQUEST: RequestId = RequestId(7);

pub(super) fn values() -> Vec<Request> {
    let request = REQUEST;
    let room = || text("lobby");
    let mut all: Vec<Request> =
        DIRECTS.iter().map(|direct| Request::Attach(attach(*direct))).collect();
    all.extend(
        MODES.iter().map(|m| Request::from(Open { request, room: room(), last: 5, mode: *m })),
    );
    all.extend(
        CLOSE_MODES.iter().map(|m| Request::from(Close { request, room: room(), mode: *m })),
    );
    all.extend(targets().into_iter().zip(LEVELS.iter().cycle()).map(|(to, level)| {
        let mid = Mid::at(5, 6);
        let text = text("hello");
        Request::Send(s::Send { request, to, mid, text, level: *level })
    }));
    all.extend(
        RANKS.iter().map(|rank| {
            Request::from(Role { request, room: room(), nick: text("bob"), rank: *rank })
        }),
    );
    all.extend(
        targets()
            .into_iter()
            .zip([Some(key()), None].into_iter().cycle())
            .map(|(of, before)| Request::from(History { request, of, before, limit: 5 })),
    );
    all.extend(
        [Some(text("tea")), None].map(|text| Request::from(Topic { request, room: room(), text })),
    );
    all.extend(others());
    let to = s::Target::Room(room());
    let text = attachment().text_with("hello");
    let send = s::Send { request, to, mid: Mid::at(5, 6), text, level: Level::Stored };
    all.push(SendFile::request(send, None, attachment()));
    all
}

fn attach(direct: s::Direct) -> s::Attach {
    let again = direct == s::Direct::Take;
    s::Attach {
        minor: s::CLIENT_MINOR,
        token: if again { vec![1, 2, 3] } else { Vec::new() },
        nick: again.then(|| text("ann")),
        cursor: if again { vector() } else { Default::default() },
        rooms: vec![s::Opened { room: text("lobby"), since: Hlc::at_ms(5) }],
        direct,
    }
}

fn others() -> Vec<Request> {
    let request = REQUEST;
    let plain = s::Plain { request };
    let room = || text("lobby");
    let retention = Retention { age_ms: 5, messages: 6 };
    vec![
        Request::from(Nick { request, nick: text("ann") }),
        Request::from(Kick { request, room: room(), nick: text("bob"), reason: text("spam") }),
        Request::from(ListRooms { request }),
        Request::from(Who { request, room: room() }),
        Request::Status(plain),
        Request::Ping(plain),
        Request::from(Mark { request, shown: vec![(room_id(), key())] }),
        Request::Detach(plain),
        Request::Verify(plain),
        Request::from(Keep { request, room: room(), keep: retention }),
        Request::Unattended(plain),
        Request::Feature(s::RawRequest {
            request,
            mid: Mid::at(5, 6),
            number: 1,
            what: vec![1, 2, 3],
        }),
    ]
}
