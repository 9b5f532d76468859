//! Sets profile photos, and controls who can download photos and custom emoji.
//!
//! An image is stored in the event that wrote its register. Only a *header* with the image's digest
//! stays in memory, so serving an image means finding that event and reading it from disk. An
//! `ImageId` consists of a *subject*, which is an account's photo or an emoji, and the digest. It
//! is *current* until the subject gets another image.
//!
//! To download images over HTTP, a client first gets an *image ticket*. That is a signed
//! `FileTicket` that says who is asking, and is valid for all images that this user can see.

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

/// The placeholder that an image ticket has instead of a message. It keeps the ticket for a
/// message's file from being used as an image ticket.
const ALL_IMAGES: Identity =
    Identity { room: RoomId::new(0), account: AccountId::new(0), mid: Mid::new(0) };

/// An account's current photo, if it has one.
pub(super) fn photo_of(state: &ReplicatedState, account: AccountId) -> Option<ImageId> {
    // An account that never set a photo inherits that of an imported identity that it holds.
    let source = state.profile_source(account, registers::photo_header)?;
    let image_digest = state.get(registers::photo_header(source))?;
    Some(ImageId::new(ImageSubject::Photo(source), image_digest))
}

impl FeatureHandler for SetPhoto {
    const ACCESS: Access<Self> = Access::new(
        Scopes::ACCOUNT.and(Scope::ApiToken).and(Scope::Bot),
        Needs::Nothing,
        Audit::None,
    );
    const COST: u64 = cost::WRITE;

    /// Exempts the request from the usual size limit. `check_image` limits the image instead.
    fn has_bounded_list(&self) -> bool {
        true
    }

    fn execute(&self, context: &mut RequestContext<'_>) -> Result<(), Refusal> {
        let image = self.image.as_deref();
        if let Some(image) = image {
            check_image(image).map_err(|error| (ErrorReason::Invalid, error))?;
        }

        // Without an image, both parts of the value are empty, which removes the photo.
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

/// Checks an image ticket, and finds the event that holds an image. Returns `None` if the image is
/// not current, or the ticket's holder can't see it.
pub(crate) fn locate(
    chat: &Chat,
    node: &Node,
    now_ms: u64,
    sealed_ticket: &str,
    image: ImageId,
) -> Result<Option<EventId>, TransferRefusal> {
    let invalid = || TransferRefusal::new(RefusalCode::Forbidden, "this link is not valid");
    let ticket = FileTicket::open(sealed_ticket, &node.config.token_key).ok_or_else(invalid)?;
    if ticket.message != ALL_IMAGES {
        return Err(invalid());
    }
    let Bearer::User(account, _) = ticket.bearer else { return Err(invalid()) };

    // This checks the ticket's expiry and its holder's login. There is no message to check.
    let message = None;
    authorize_transfer(chat, node, now_ms, &ticket, message)?;

    let mut viewer = Viewer::new(chat, node, now_ms, account);
    Ok(locate_for(&mut viewer, &chat.state, image))
}

/// The event that holds an image, if the image is current and `viewer` can see it.
pub(super) fn locate_for(
    viewer: &mut Viewer<'_>,
    state: &ReplicatedState,
    image: ImageId,
) -> Option<EventId> {
    // A profile that is hidden from the viewer has no photo.
    let visible_image = match image.subject {
        ImageSubject::Photo(account) => viewer.profile(account).photo,
        ImageSubject::Emoji(subkey) => stored_emoji(state, subkey).map(|emoji| emoji.image),
        _ => None,
    };
    if visible_image != Some(image) {
        return None;
    }
    event_of(state, image.subject)
}

/// The event that holds the current image of a subject.
pub(crate) fn event_of(state: &ReplicatedState, subject: ImageSubject) -> Option<EventId> {
    let register = match subject {
        ImageSubject::Photo(account) => registers::photo(account).raw(),
        ImageSubject::Emoji(subkey) => registers::emoji(subkey).raw(),
        _ => return None,
    };
    state.written_by(&register).map(|key| key.event())
}
