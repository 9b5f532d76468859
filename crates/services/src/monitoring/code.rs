//! The kinds of problem. Scripts and alert rules rely on their codes.

macro_rules! codes {
    ($($name:ident = $text:literal,)+) => {
        /// A kind of problem. The most urgent come first.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
        pub(super) enum Code {
            $($name,)+
        }

        impl Code {
            pub(super) const ALL: &[Self] = &[$(Self::$name,)+];

            pub(super) const fn as_str(self) -> &'static str {
                match self {
                    $(Self::$name => $text,)+
                }
            }
        }
    };
}

codes! {
    NoQuorum = "no_quorum",
    RosterConflict = "roster_conflict",
    SecondCluster = "second_cluster",
    LogForked = "log_forked",
    DiskFull = "disk_full",
    DiskFailing = "disk_failing",
    DiskRolledBack = "disk_rolled_back",
    DiskDamaged = "disk_damaged",
    ClockWrong = "clock_wrong",
    DateUnconfirmed = "date_unconfirmed",
    ServerUnreachable = "server_unreachable",
    SiteAway = "site_away",
    DiskNearlyFull = "disk_nearly_full",
    NoSpaceForFiles = "no_space_for_files",
    FilesBehind = "files_behind",
    FileLimitNear = "file_limit_near",
    CertificateExpiring = "certificate_expiring",
    WebCertificateExpiring = "web_certificate_expiring",
    AcmeFailing = "acme_failing",
    PushRejected = "push_rejected",
    SsoFailing = "sso_failing",
    BackupOverdue = "backup_overdue",
    JoinStuck = "join_stuck",
    ChangeStuck = "change_stuck",
    SettingsDiffer = "settings_differ",
    UpgradeNeeded = "upgrade_needed",
    SearchIndexBehind = "search_index_behind",
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_code_is_documented() {
        let manual = include_str!("../../../../docs/operate/monitoring.md");
        for code in Code::ALL.iter().map(|code| code.as_str()) {
            assert!(manual.contains(&format!("\n| `{code}` |")), "{code}");
        }
    }
}
