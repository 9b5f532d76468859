//! Says which [`Activity`] each input and output of the replica counts as.
//!
//! The event loop records its activity before each piece of work. If the loop hangs, the watchdog
//! reports the last one. The activities are coarse, so rare inputs and outputs share the activity
//! of a similar one. They have nothing to do with the users' Activity list.

use chatty_core::io::{Input, Output};

use crate::heartbeat::Activity;

/// The activity of the event loop while the replica handles `input`.
pub(super) fn input_activity(input: &Input) -> Activity {
    match input {
        Input::LinkUp(..) => Activity::LinkUp,
        Input::LinkDown(_) => Activity::LinkDown,
        Input::Frame(..) => Activity::Frame,
        Input::Hint(_) => Activity::Hint,
        Input::Wrote(..) => Activity::Wrote,
        Input::SessionUp(_) | Input::ClientSource(..) => Activity::SessionUp,
        Input::Request(..) => Activity::Request,
        Input::SessionDown(_) => Activity::SessionDown,
        // This says that bytes were sent to a client. It is unrelated to `Input::Drain` below.
        Input::Drained(..) => Activity::Drained,
        Input::Persisted(..) => Activity::Persisted,
        Input::PersistFailed(..) | Input::DiskSpace(_) => Activity::PersistFailed,
        // Events that were recovered from a damaged database are written anew.
        Input::Recovered(_) => Activity::Anew,
        Input::ReadDone(..) | Input::PasswordDone(..) => Activity::ReadDone,
        // The operator's commands, and what comes from the server's configuration.
        Input::Drain
        | Input::Resume
        | Input::Certificate(..)
        | Input::ClusterUrls(_)
        | Input::WebAddresses(_)
        | Input::TcpAddresses(_)
        | Input::Stop => Activity::Operator,
    }
}

/// The activity of the event loop while it executes `output`.
pub(super) fn output_activity(output: &Output) -> Activity {
    match output {
        Output::Send { .. } | Output::DropQueue(..) => Activity::Send,
        Output::Close(..) => Activity::Close,
        Output::Persist(..) => Activity::Persist,
        Output::Read(..) | Output::Password(..) => Activity::Read,
        Output::Deliver { .. } | Output::CloseSession(_) | Output::DropSession(_) => {
            Activity::Deliver
        }
        Output::Log(..) | Output::Damaged(_) => Activity::Log,
    }
}
