/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.gateway;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.Server;
import io.headrace.server.node.Standalone;
import io.headrace.server.ports.Addresses;
import io.headrace.server.settings.Settings;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Tests console login and per-user visibility with security enabled. */
@Timeout(300)
final class SecuredConsoleIT {
    private static final String PASSWORD = "sensor's password";

    @TempDir
    Path temporary;

    private Server<Addresses> server;
    private ConsoleView page;

    @BeforeEach
    void start() throws Exception {
        Path data = temporary.resolve("data");
        server = Standalone.start(Settings.resolve(
                Map.of(
                        "data", data.toString(),
                        "controller-port", "0",
                        "store-port", "0",
                        "http-port", "0",
                        "security", "on"),
                Map.of(),
                null));
        page = ConsoleView.open(
                temporary, URI.create("https://" + server.addresses().http()));
    }

    @AfterEach
    void end() {
        if (page != null) {
            page.close();
        }
        server.end();
    }

    private void logIn(String user, String password) throws Exception {
        page.fill("user", user);
        page.fill("password", password);
        page.click("Log in");
    }

    /** Logs out and waits for the page reload, which would discard any earlier input. */
    private void logOut() throws Exception {
        page.evaluate("window.isOld = true");
        page.click("Log out");
        page.await("!window.isOld && document.querySelector('main.login') !== null");
    }

    @Test
    void everybodySeesWhatIsHis() throws Exception {
        page.sees("Password");
        page.look("login");
        logIn("admin", "wrong");
        page.sees("Authentication failed");
        Path own = Path.of(server.addresses().more().getString("passwordFile"));
        logIn("admin", Files.readString(own).strip());
        page.sees("Healthy");
        assertThat(page.evaluate("document.cookie")).isEqualTo("");

        page.go("#/streams");
        page.click("New stream");
        page.fill("scopeName", "plant");
        page.fill("streamName", "raw");
        page.click("Create stream");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.click("Access");
        addSensor();
        page.sees("createStream prn::/scope:plant/stream:raw");
        // Opening the page must not be audited as a failed login.
        assertThat(page.evaluate("document.body.innerText.includes('sent no credentials')"))
                .isEqualTo(false);
        page.look("access");

        logOut();
        logIn("sensor", PASSWORD);
        page.click("Overview");
        page.sees("Your resources");
        page.click("plant/raw");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.click("Settings");
        page.click("Seal stream");
        page.sees("permission denied");

        logOut();
        logIn("admin", Files.readString(own).strip());
        page.click("Access");
        page.click("Revoke");
        page.await("!document.querySelector('tbody').innerText.includes('stream:raw')");
        page.click("Remove");
        page.await("!document.querySelector('tbody').innerText.includes('sensor')");
    }

    /** Adds a user and verifies that the plaintext password is not retained anywhere. */
    private void addSensor() throws Exception {
        page.click("New user");
        page.fill("name", "sensor");
        page.fill("password", PASSWORD);
        page.click("Add user");
        page.await("document.querySelector('tbody').innerText.includes('sensor')");
        page.click("Grant a permission");
        page.choose("admin", "sensor");
        page.fill("place", "plant/raw");
        page.click("Grant permission");
        page.sees("prn::/scope:plant/stream:raw READ");
        assertThat(
                        page.evaluate(
                                "[...document.querySelectorAll('[type=password]')].every(field => field.value === '')"
                                        + " && !location.href.includes('password') && localStorage.length + sessionStorage.length === 0"))
                .isEqualTo(true);
        assertThat(Files.readString(temporary.resolve("data/security/accounts")))
                .doesNotContain(PASSWORD);
    }
}
