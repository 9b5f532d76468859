//! The sample team loses every disk, and is restored with restic from an S3 server.

mod long {
    use std::fs;
    use std::process::{Command, Stdio};

    use chatty_tests::team::{PASSWORD, Site, Team};
    use chatty_tests::{Browser, LONG, TestCluster, code_blocks, eventually, repository, system};

    use super::super::logged_in;
    use super::super::programs::history;

    #[tokio::test(flavor = "multi_thread", worker_threads = 1)]
    #[ignore = "long"]
    async fn sample_team_is_restored_from_s3_and_its_tab_stays_logged_in() {
        let Some(browser) = Browser::start() else { return };
        let cluster = TestCluster::up(3);
        let host = "127.0.83.33";
        let mut s3 = Command::new(repository().join("tests/s3.sh"))
            .arg(host)
            .arg(cluster.folder().join("s3"))
            .spawn()
            .unwrap();
        let site = Site { dir: cluster.dir(), programs: chatty_tests::programs().into() };
        let team = Team::create(&site, 1).await.unwrap();
        team.post().await.unwrap();
        team.leave().await;
        let bob = logged_in(&cluster, "bob");
        let page = browser.open("bob", &cluster.web_address("s1"));
        page.fill("Nickname", "bob");
        page.fill("Password", PASSWORD);
        page.press("Enter");
        page.wait_for_text("▏");
        page.send("/join general");
        page.wait_for_text("External");
        cluster.wait_converged();

        let manual = fs::read_to_string(repository().join("docs/operate/backups.md")).unwrap();
        let block = code_blocks(&manual)
            .into_iter()
            .find(|block| block.attribute("file") == Some("chatty-restic"))
            .unwrap();
        let script = cluster.folder().join("chatty-restic").display().to_string();
        fs::write(
            &script,
            block.code.replace("https://s3.example.org", &format!("http://{host}:8333")),
        )
        .unwrap();
        eventually("S3 answers", LONG, || system::run(&format!("sh {script} init")));
        let server = cluster.server("s1");
        let config = fs::read_to_string(server.config()).unwrap();
        fs::write(
            server.config(),
            format!("{config}\n[backup]\ncommand = ['sh', '{script}', 'backup', '--stdin']\n"),
        )
        .unwrap();
        let folder = cluster.folder().join("backups").display().to_string();
        fs::create_dir(&folder).unwrap();
        for (key, value) in
            [("backup.with_keys", "yes"), ("backup.offsite", "yes"), ("backup.folder", &folder)]
        {
            system::succeed(&mut server.command(&["config", "set", key, value])).unwrap();
        }
        cluster.wait_for_log("s1", "the copy", |line| line.contains("has copied the backup"));

        let files = || {
            let mut find = Command::new("find");
            find.current_dir(server.data()).args([
                "files",
                "-type",
                "f",
                "-exec",
                "sha256sum",
                "{}",
                "+",
            ]);
            system::output(&mut find)
                .unwrap()
                .lines()
                .map(str::to_owned)
                .collect::<std::collections::BTreeSet<_>>()
        };
        let files_before = files();
        let history_before = history(&bob);
        assert!(!files_before.is_empty());
        for name in cluster.names() {
            cluster.ok(&["kill", &name]);
        }
        for name in cluster.names() {
            fs::remove_dir_all(cluster.server(&name).home()).unwrap();
        }
        fs::remove_dir_all(&folder).unwrap();

        let mut dump = Command::new("sh")
            .args([&script, "dump", "latest", "stdin"])
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let restore = server
            .command(&["recover", "--from", "-"])
            .stdin(dump.stdout.take().unwrap())
            .output()
            .unwrap();
        assert!(dump.wait().unwrap().success() && restore.status.success(), "{restore:?}");
        assert_eq!(files(), files_before);
        assert_eq!(history(&bob), history_before);
        page.send("from the same tab");
        eventually("the tab's message arrives", LONG, || {
            let messages = bob.history("general").concat();
            messages.contains("from the same tab").then_some(()).ok_or_else(|| page.screen())
        });
        s3.kill().and_then(|()| s3.wait()).unwrap();
    }
}
