//! Maps inputs and outputs to the activities that the watchdog reports.

use chatty_core::io::{Input, Output};

use crate::heartbeat::Activity;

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
        Input::Drained(..) => Activity::Drained,
        Input::Persisted(..) => Activity::Persisted,
        Input::PersistFailed(..) | Input::DiskSpace(_) => Activity::PersistFailed,
        Input::Recovered(_) => Activity::Anew,
        Input::ReadDone(..) | Input::PasswordDone(..) => Activity::ReadDone,
        Input::Drain
        | Input::Resume
        | Input::Certificate(..)
        | Input::ClusterUrls(_)
        | Input::WebAddresses(_)
        | Input::TcpAddresses(_)
        | Input::Stop => Activity::Operator,
    }
}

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
