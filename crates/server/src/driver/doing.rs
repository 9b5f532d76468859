//! Maps inputs and outputs to the activities that the watchdog reports.

use chatty_core::io::{Input, Output};

use crate::watchdog::Doing;

pub(super) fn doing_input(input: &Input) -> Doing {
    match input {
        Input::LinkUp(..) => Doing::LinkUp,
        Input::LinkDown(_) => Doing::LinkDown,
        Input::Frame(..) => Doing::Frame,
        Input::Hint(_) => Doing::Hint,
        Input::Wrote(..) => Doing::Wrote,
        Input::SessionUp(_) | Input::Came(..) => Doing::SessionUp,
        Input::Request(..) => Doing::Request,
        Input::SessionDown(_) => Doing::SessionDown,
        Input::Drained(..) => Doing::Drained,
        Input::Persisted(..) => Doing::Persisted,
        Input::PersistFailed(..) | Input::Room(_) => Doing::PersistFailed,
        Input::Anew(_) => Doing::Anew,
        Input::ReadDone(..) | Input::PasswordDone(..) => Doing::ReadDone,
        Input::Drain
        | Input::Resume
        | Input::Certificate(..)
        | Input::Places(_)
        | Input::WebAddresses(_)
        | Input::OverTcp(_)
        | Input::Stop => Doing::Operator,
    }
}

pub(super) fn doing_output(output: &Output) -> Doing {
    match output {
        Output::Send { .. } | Output::DropQueue(..) => Doing::Send,
        Output::Close(..) => Doing::Close,
        Output::Persist(..) => Doing::Persist,
        Output::Read(..) | Output::Password(..) => Doing::Read,
        Output::Deliver { .. } | Output::CloseSession(_) | Output::DropSession(_) => Doing::Deliver,
        Output::Log(..) | Output::Damaged(_) => Doing::Log,
    }
}
