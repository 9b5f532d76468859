//! Small exports whose meaning is easy to lose.

use super::*;

fn sample(cluster: &TestCluster, format: &str, name: &str) -> Command {
    let path = repository().join(format!("tests/fixtures/{format}-samples/{name}"));
    command(cluster, "s1", format, &path)
}

#[test]
fn slack_texts_keep_their_meaning() {
    let cluster = TestCluster::up(1);
    let imported =
        |name| (summary_of(&mut sample(&cluster, "slack", name)), cluster.history("s1", name));
    let (summary, history) = imported("app-preview");
    assert_eq!(
        texts(&history),
        ["Have a look at https://code.example.org/acme/tool/blob/main/run.py"]
    );
    assert_eq!(noted(&summary, "link preview left out"), 1);
    assert_eq!(texts(&imported("styles").1), ["これは**太字**です", "Name it `_draft_` for now"]);
    let (_, history) = imported("message-link");
    let target = format!("/{})", history[0]["mid"].as_str().unwrap());
    assert!(
        text(&history[1]).contains("](#message/") && text(&history[1]).contains(&target),
        "{history:?}"
    );

    let summary = summary_of(&mut sample(&cluster, "slack", "cp932.zip"));
    assert!(reasons(&summary)[0].contains("pass the original ZIP file"), "{summary}");
}

#[test]
fn mattermost_markdown_is_translated_and_invitations_open_in_excel() {
    let cluster = TestCluster::up(1);
    summary_of(&mut sample(&cluster, "mattermost", "markdown"));
    let expected = "**Rota**\n- ☑ Monday\n- ☐ Tuesday\n\n[Chart](https://example.org/chart.png)";
    assert_eq!(texts(&cluster.history("s1", "notes")), [expected]);

    summary_of(sample(&cluster, "mattermost", "accents").args(["--source", "other"]));
    let owner = cluster.owner("olga");
    let csv = |more: &[&str]| {
        let output = owner.run_with_input(&[&["identity", "invite"], more].concat(), b"");
        String::from_utf8(output.stdout).unwrap()
    };
    let plain = csv(&[]);
    assert!(plain.contains("Jörg Müller") && !plain.starts_with('\u{feff}'), "{plain}");
    assert_eq!(csv(&["--excel"]), format!("\u{feff}{plain}"));
}

#[test]
fn webhook_is_the_author_and_its_posts_from_a_released_import_are_not_doubled() {
    let cluster = TestCluster::down(1);
    let released = Release::Fourth.programs();
    let _servers = cluster.start_all_of(&released);
    let webhook = || sample(&cluster, "mattermost", "webhook");
    summary_of(Command::new(released.join("chatty-server")).args(webhook().get_args()));
    cluster.ok(&["stop", "s1"]);
    cluster.ok(&["start", "s1"]);
    cluster.wait_linked();
    assert_eq!(counts(&summary_of(&mut webhook())), [0, 1, 0]);
    assert_eq!(counts(&summary_of(webhook().arg("--repair"))), [0, 1, 0]);
    assert_eq!(cluster.history("s1", "alerts").len(), 1);

    let fresh = TestCluster::up(1);
    summary_of(&mut sample(&fresh, "mattermost", "webhook"));
    let alert = &fresh.history("s1", "alerts")[0];
    assert!(alert["nick"].as_str().unwrap().starts_with("Monitor"), "{alert}");
}

#[test]
fn closed_team_keeps_what_the_first_import_or_the_operator_decided() {
    let cluster = TestCluster::up(1);
    let run =
        |name, options: &[&str]| summary_of(sample(&cluster, "mattermost", name).args(options));
    run("closed-team-1", &[]);
    assert_eq!(counts(&run("closed-team-2", &[])), [1, 1, 0]);
    assert_eq!(cluster.history("s1", "galley").len(), 2);

    let kind = |summary: Value| {
        let rooms = summary["rooms"].as_array().unwrap();
        rooms.iter().find(|it| it["original_name"] == "galley").unwrap()["kind"].clone()
    };
    assert_eq!(kind(run("closed-team-2", &["--source", "second"])), "private");
    assert_eq!(
        kind(run("closed-team-2", &["--source", "third", "--closed-teams", "public"])),
        "public"
    );
    assert_eq!(kind(run("closed-team-2", &["--source", "third"])), "public");
}

#[test]
fn general_channel_is_joined_by_newcomers_and_an_export_names_what_it_loses() {
    let cluster = TestCluster::up(1);
    summary_of(&mut sample(&cluster, "slack", "landing"));
    let owner = cluster.owner("olga");

    owner.ok(&["join", "news"]);
    owner.ok(&["room", "news", "--writers", "moderators"]);
    let folder = cluster.folder().join("out");
    let export =
        cluster.server("s1").command(&["export", folder.to_str().unwrap()]).output().unwrap();
    let warnings = String::from_utf8_lossy(&export.stderr);
    assert!(warnings.contains("news") && !warnings.contains("landing"), "{warnings}");
    let records = fs::read_to_string(folder.join("export.jsonl")).unwrap();
    let landing = records.lines().find(|line| line.contains(r#""name":"landing""#)).unwrap();
    assert!(landing.contains(r#""default":true"#), "{landing}");
}

#[test]
fn odd_messages_are_imported_without_a_false_note() {
    let cluster = TestCluster::up(1);
    summary_of(&mut sample(&cluster, "slack", "bot-preview-only"));
    assert_eq!(
        texts(&cluster.history("s1", "bot-preview-only")),
        ["Harbour Office\nThe harbour closes at six today.\nhttps://news.example.org/7"]
    );

    let summary = summary_of(sample(&cluster, "mattermost", "early-reply").args(["--source", "a"]));
    assert!(!summary.to_string().contains("thread is missing"), "{summary}");
    let thread = cluster.history("s1", "plans");
    assert_eq!(thread[0]["reply_to"], thread[1]["mid"]);
    let exported = cluster.folder().join("exported");
    let export = cluster.server("s1").command(&["export", exported.to_str().unwrap()]).output();
    assert!(export.unwrap().status.success());
    let other = TestCluster::up(1);
    let summary = summary_of(&mut command(&other, "s1", "chatty", &exported));
    assert!(!summary.to_string().contains("thread is missing"), "{summary}");
    let thread = other.history("s1", "plans");
    assert_eq!(thread[0]["reply_to"], thread[1]["mid"]);

    let summary = summary_of(sample(&cluster, "mattermost", "no-members").args(["--source", "b"]));
    assert_eq!(counts(&summary), [2, 0, 0]);
    assert!(cluster.user("eve").ok(&["search", "parcel"]).is_empty());
}
