use rstest::rstest;

use super::*;

#[test]
fn every_word_of_the_list_stops_a_connection_in_every_spelling() {
    for phrase in &WORDS.not_dialed {
        let words: Vec<&str> = phrase.split(' ').collect();
        let camel: String =
            words.iter().map(|word| word[..1].to_uppercase() + &word[1..]).collect();
        for name in [
            format!("APP_{}_HOST", words.join("_").to_uppercase()),
            format!("--{}", words.join("-")),
            format!("app{camel}"),
        ] {
            assert!(Key::new(&name).is_not_dialed(), "{name}");
        }
    }
    for word in &WORDS.not_dialed_last {
        assert!(Key::new(&format!("db.{word}")).is_not_dialed(), "{word}");
        assert!(!Key::new(&format!("{word}.url")).is_not_dialed(), "{word}");
    }
}

#[rstest]
#[case::part_of_a_word("ADVISOR_URL")]
#[case::sandbox("SANDBOX_HOST")]
#[case::proxy("HTTPS_PROXY")]
#[case::external_database("EXTERNAL_DB_URL")]
fn similar_words_do_not(#[case] name: &str) {
    assert!(!Key::new(name).is_not_dialed());
}

#[rstest]
#[case::host("DB_HOST", "mysql", true)]
#[case::joined("PGHOST", "pg", true)]
#[case::numbered("kafka.broker.2", "kafka", true)]
#[case::no_address("DB_NAME", "mysql", false)]
#[case::weak_key("AUTH_SERVICE", "keycloak", true)]
#[case::weak_key_and_common_name("LOG_TARGET", "web", false)]
#[case::key_repeats_the_name("API_SERVICE", "api", true)]
fn a_bare_name_needs_a_fitting_key(#[case] key: &str, #[case] name: &str, #[case] expected: bool) {
    assert_eq!(Key::new(key).means_service(name), expected);
}

#[rstest]
#[case("DB_PORT", "DB_HOST", true)]
#[case("--db-port", "--db-addr", true)]
#[case("PGPORT", "PGHOST", true)]
#[case("PORT", "PGHOST", false)]
#[case("PORT", "DB_HOST", false)]
#[case("CACHE_PORT", "DB_HOST", false)]
fn a_port_belongs_to_the_host_with_its_prefix(
    #[case] port: &str,
    #[case] host: &str,
    #[case] expected: bool,
) {
    assert_eq!(Key::new(port).is_port_of(&Key::new(host)), expected);
}
