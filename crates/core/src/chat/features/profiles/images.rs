//! Setting a profile photo, and access to photos and custom emoji.

pub use chatty_protocol::features::profiles::images::{GetImageTicket, ImageTicket, SetPhoto};

use super::visibility::Viewer;
use crate::chat::access::Scope;
use crate::chat::features::profiles::emoji::stored_emoji;
use crate::chat::features::timeline::files::authorize_transfer;
use crate::chat::features::{FeatureHandler, Refusal, RequestContext, cost};
use crate::chat::gate::{Access, Audit, Needs, Scopes};
use crate::chat::state::ReplicatedState;
use crate::chat::{Chat, registers};
use crate::node::Node;
use crate::types::event::Identity;
use crate::types::file_ticket::{Bearer, FileTicket};
use crate::types::id::{AccountId, EventId, Mid, RoomId};
use crate::types::image::{ImageChange, ImageId, ImageSubject, check_image, digest};
use crate::types::to_bytes;
use crate::wire::session::ErrorReason;
use crate::wire::transfer::{RefusalCode, TransferRefusal};

/// What an image ticket has in place of a message, so that a file's ticket can't serve as one.
const ALL_IMAGES: Identity =
    Identity { room: RoomId::new(0), account: AccountId::new(0), mid: Mid::new(0) };

/// An account's current photo.
pub(super) fn photo_of(state: &ReplicatedState, account: AccountId) -> Option<ImageId> {
    let source = state.profile_source(account, registers::photo_header)?;
    Some(ImageId::new(ImageSubject::Photo(source), state.get(registers::photo_header(source))?))
}

impl FeatureHandler for SetPhoto {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT.and(Scope::ApiToken).and(Scope::Bot),
        Needs::Nothing,
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let image = self.image.as_deref();
        image.map_or(Ok(()), check_image).map_err(|error| (ErrorReason::Invalid, error))?;
        let header = image.map(|image| to_bytes(&digest(image))).unwrap_or_default();
        let value = ImageChange { header: &header, image: image.unwrap_or_default() };
        context.change(registers::photo(context.account()), &value)?;
        context.done();
        Ok(())
    }
}

impl FeatureHandler for GetImageTicket {
    const ACCESS: Access<Self> = Access::new(Scopes::API, Needs::Nothing, Audit::None);
    const COST: u64 = cost::LOOKUP;

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let ticket = FileTicket::new(context.bearer(), ALL_IMAGES, context.clock_ms());
        let sealed = ticket.seal(context.token_key());
        context.respond::<Self>(&ImageTicket::new(sealed, ticket.expires_ms));
        Ok(())
    }
}

/// The event that holds an image, if the image is current and the ticket's holder can see it.
pub(crate) fn locate(
    chat: &Chat,
    node: &Node,
    now_ms: u64,
    ticket: &str,
    image: ImageId,
) -> Result<Option<EventId>, TransferRefusal> {
    let ticket = FileTicket::open(ticket, &node.config.token_key);
    let ticket = ticket.filter(|ticket| ticket.message == ALL_IMAGES);
    let Some(ticket @ FileTicket { bearer: Bearer::User(viewer, _), .. }) = ticket else {
        return Err(TransferRefusal::new(RefusalCode::Forbidden, "this link is not valid"));
    };
    authorize_transfer(chat, node, now_ms, &ticket, None)?;
    Ok(locate_for(&mut Viewer::new(chat, node, now_ms, viewer), &chat.state, image))
}

/// The event that holds an image, if the image is current and this user can see it.
pub(super) fn locate_for(
    viewer: &mut Viewer<'_>,
    state: &ReplicatedState,
    image: ImageId,
) -> Option<EventId> {
    let current = match image.subject {
        ImageSubject::Photo(account) => viewer.profile(account).photo,
        ImageSubject::Emoji(name) => stored_emoji(state, name).map(|emoji| emoji.image),
        _ => None,
    };
    event_of(state, image.subject).filter(|_| current == Some(image))
}

/// The event that holds the current image of a subject.
pub(crate) fn event_of(state: &ReplicatedState, subject: ImageSubject) -> Option<EventId> {
    let register = match subject {
        ImageSubject::Photo(account) => registers::photo(account).raw(),
        ImageSubject::Emoji(name) => registers::emoji(name).raw(),
        _ => return None,
    };
    state.written_by(&register).map(|key| key.event())
}
