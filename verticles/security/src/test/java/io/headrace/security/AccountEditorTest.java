/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.nio.file.attribute.UserPrincipal;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

final class AccountEditorTest {
    /** Generated with Python's hashlib: 1,000 iterations, with bytes 0 to 31 as the salt. */
    private static final String HASH =
            "313030303a303030313032303330343035303630373038303930613062306330643065306631303131313231333134313531"
                    + "363137313831393161316231633164316531663a333939623862653738323563376465636133313830303133613731343566"
                    + "3834646463393137373132353762326236313966333132336139666663613937383930306339303761616631633863663938"
                    + "393937616236333331333366353939633139313238343865383062393764663138333362653766616136326261393865";

    @TempDir
    Path directory;

    private Path path;
    private AccountEditor file;

    @BeforeEach
    void setUp() {
        path = directory.resolve("accounts");
        file = new AccountEditor(path, 1);
    }

    @Test
    void ignoresFallbackGrantsOfPreviousRelease() throws IOException {
        file.add("anna", "secret");
        file.grant("anna", "prn::/scope:a/*", Level.APPEND);
        file.grant("anna", "prn::/scope:b*", Level.READ_APPEND);
        file.grant("anna", "prn::*", Level.READ_UPDATE);

        Files.writeString(
                path,
                Files.readString(path)
                        .replace(",APPEND;", ",APPEND;prn::/scope:a/*,NONE;")
                        .replace(",READ_APPEND;", ",READ_APPEND;prn::/scope:b*,READ;"));
        assertThat(file.users().get(0).grants())
                .hasToString("prn::/scope:a/*,APPEND;prn::/scope:b*,READ_APPEND;prn::*,READ_UPDATE");
    }

    @Test
    void addsAndRemovesUsersAndGrants() throws IOException {
        Files.writeString(path, "# ours\n");
        file.add("anna", "secret");
        file.add("bo b", "secret");
        file.grant("anna", "prn::*", Level.READ);
        file.grant("anna", "prn::/scope:s", Level.READ_UPDATE);
        file.grant("anna", "prn::*", Level.READ_UPDATE);
        assertThat(file.users())
                .extracting(user -> user.name() + " " + user.grants())
                .containsExactly("anna prn::/scope:s,READ_UPDATE;prn::*,READ_UPDATE", "bo b ");
        file.revoke("anna", "prn::*");
        file.remove("bo b");
        assertThat(file.users())
                .extracting(user -> user.name() + " " + user.grants())
                .containsExactly("anna prn::/scope:s,READ_UPDATE");
        assertThat(Files.readAllLines(path)).first().isEqualTo("# ours");
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-------");
    }

    /** Otherwise, after an edit with sudo, the service would keep the previous accounts and fail to restart. */
    @Test
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void preservesOwnershipWhenEditedByRoot() throws IOException {
        UserPrincipal service =
                directory.getFileSystem().getUserPrincipalLookupService().lookupPrincipalByName("10001");
        UserPrincipal root = Files.getOwner(directory);
        Files.setOwner(directory, service);
        file.add("anna", "secret");
        assertThat(Files.getOwner(path)).isEqualTo(service);

        Files.setOwner(directory, root);
        Files.setAttribute(path, "unix:gid", 10_002);
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-r-----"));
        file.remove("anna");
        assertThat(Files.getOwner(path)).isEqualTo(service);
        assertThat(Files.getAttribute(path, "unix:gid")).isEqualTo(10_002);
        assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(path)))
                .isEqualTo("rw-r-----");
    }

    @Test
    void keepsPermissionsOnPasswordChange() throws IOException {
        file.add("anna", "old");
        file.grant("anna", "prn::/", Level.READ);
        file.changePassword("anna", "new");
        Account anna = AccountRegistry.parse(Files.readAllLines(path)).all().get(0);
        assertThat(anna.password().matches("new")).isTrue();
        assertThat(anna.password().matches("old")).isFalse();
        assertThat(anna.grants()).hasToString("prn::/,READ");
    }

    @Test
    void hashesRandomPasswordWithPravegaIterationCount() throws IOException {
        String password = AccountEditor.randomPassword();
        new AccountEditor(path).addWithRandomPassword("admin", password);
        PasswordHash hash =
                AccountRegistry.parse(Files.readAllLines(path)).all().get(0).password();
        assertThat(hash.iterations()).isEqualTo(5_000);
        assertThat(hash.matches(password)).isTrue();
        assertThat(hash.matches(AccountEditor.randomPassword())).isFalse();
    }

    @Test
    void rejectsInvalidChanges() throws IOException {
        file.add("anna", "secret");
        assertThatThrownBy(() -> file.add("anna", "x")).hasMessage("user anna already exists");
        assertThatThrownBy(() -> file.add("an:na", "x")).hasMessageContaining("must not be blank, contain ':'");
        assertThatThrownBy(() -> file.add("a\nb", "x")).isInstanceOf(IllegalArgumentException.class);
        assertThatThrownBy(() -> file.add("bob", "")).hasMessage("password must not be empty");
        assertThatThrownBy(() -> file.remove("bob")).hasMessage("user bob does not exist");
        assertThatThrownBy(() -> file.grant("anna", "scope:s", Level.READ)).hasMessageContaining("prn::/scope:plant");
        assertThatThrownBy(() -> file.revoke("anna", "prn::/"))
                .hasMessageContaining("anna has no permission for prn::/");
        assertThat(file.users()).hasSize(1);
    }

    @Test
    void skipsAndReportsMalformedLines() {
        PasswordHash hash = PasswordHash.of("p", 1);
        AccountRegistry accounts = AccountRegistry.parse(List.of(
                "# a comment",
                "anna:" + hash.text() + ":prn::/,READ;prn::/scope:s,ALL;",
                "",
                "bob:" + hash.text().substring(2),
                "carl",
                "dora:" + hash.text()));
        assertThat(accounts.all()).extracting(Account::name).containsExactly("anna", "dora");
        assertThat(accounts.parseErrors())
                .containsExactly(
                        "line 2: \"prn::/scope:s,ALL\" has no valid level; append ,READ or ,APPEND or ,READ_APPEND or ,READ_UPDATE"
                                + " to the resource",
                        "line 4: bob cannot log in: password hash is malformed",
                        "line 5: malformed account, expected user:hash:permissions");
    }

    @Test
    void parsesPravegaHashFormat() {
        PasswordHash hash = PasswordHash.parse(HASH);
        assertThat(hash.matches("p\u00e4ssword:1")).isTrue();
        assertThat(hash.matches("password:1")).isFalse();
        assertThat(hash.text()).isEqualTo(HASH);
        assertThat(hash.toString()).doesNotContain("1000");
    }
}
