/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests console login and per-user visibility with security enabled. */
@Tag("long")
final class SecuredConsoleIT {
    private static final String PASSWORD = "sensor's password";

    @TempDir
    Path temporary;

    private Server<ServerAddresses> server;
    private ConsoleDriver page;

    @BeforeEach
    void start() throws Exception {
        Path data = temporary.resolve("data");
        server = StandaloneServer.start(Settings.resolve(
                Map.of(
                        "data", data.toString(),
                        "controller-port", "0",
                        "store-port", "0",
                        "http-port", "0",
                        "security", "on"),
                Map.of(),
                null));
        page = ConsoleDriver.open(
                temporary, URI.create("https://" + server.addresses().http()));
    }

    @AfterEach
    void tearDown() {
        if (page != null) {
            page.close();
        }
        server.stop();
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
    void restrictsConsoleToUserPermissions() throws Exception {
        page.awaitText("Password");
        page.verifyView("login");
        logIn("admin", "wrong");
        page.awaitText("Authentication failed");
        Path passwordFile = Path.of(server.addresses().securityFields().getString("passwordFile"));
        logIn("admin", Files.readString(passwordFile).strip());
        page.awaitText("Healthy");
        assertThat(page.evaluate("document.cookie")).isEqualTo("");

        page.navigate("#/streams");
        page.click("New stream");
        page.fill("scopeName", "plant");
        page.fill("streamName", "raw");
        page.click("Create stream");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.click("Access");
        addSensorUser();
        page.awaitText("createStream prn::/scope:plant/stream:raw");
        // Opening the page must not be audited as a failed login.
        assertThat(page.evaluate("document.body.innerText.includes('sent no credentials')"))
                .isEqualTo(false);
        page.verifyView("access");

        logOut();
        logIn("sensor", PASSWORD);
        page.click("Overview");
        page.awaitText("Your resources");
        page.click("plant/raw");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.click("Settings");
        page.click("Seal stream");
        page.awaitText("permission denied");

        logOut();
        logIn("admin", Files.readString(passwordFile).strip());
        page.click("Access");
        page.click("Revoke");
        page.await("!document.querySelector('tbody').innerText.includes('stream:raw')");
        page.click("Remove");
        page.await("!document.querySelector('tbody').innerText.includes('sensor')");
    }

    @Test
    void listsAndRevokesTicketSubject() throws Exception {
        Path passwordFile = Path.of(server.addresses().securityFields().getString("passwordFile"));
        logIn("admin", Files.readString(passwordFile).strip());
        page.awaitText("Healthy");
        page.navigate("#/streams");
        page.click("New stream");
        page.fill("scopeName", "shop");
        page.fill("streamName", "orders");
        page.click("Create stream");
        page.await("document.querySelectorAll('.now li').length === 1");
        page.evaluate("""
                void fetch('/v1/tickets', {
                  method: 'POST',
                  headers: { 'Content-Type': 'application/json' },
                  body: JSON.stringify({ subject: 'visitor-17', grants: [{ stream: 'shop/orders' }] })
                }).then(response => response.json()).then(({ ticket }) => {
                  window.visitor = new WebSocket(`wss://${location.host}/v1/socket`)
                  visitor.onopen = () => visitor.send(JSON.stringify({ op: 'authenticate', id: 'a', token: ticket }))
                })""");

        page.click("Clients");
        page.awaitText("visitor-17");
        page.verifyView("clients");
        page.click("Revoke");
        page.awaitText("Revoked.");
        page.await("visitor.readyState === WebSocket.CLOSED");
    }

    /** Adds a user and verifies that the plaintext password is not retained anywhere. */
    private void addSensorUser() throws Exception {
        page.click("New user");
        page.fill("name", "sensor");
        page.fill("password", PASSWORD);
        page.click("Add user");
        page.await("document.querySelector('tbody').innerText.includes('sensor')");
        page.click("Grant a permission");
        page.select("admin", "sensor");
        page.fill("place", "plant/raw");
        page.click("Grant permission");
        page.awaitText("prn::/scope:plant/stream:raw READ");
        assertThat(
                        page.evaluate(
                                "[...document.querySelectorAll('[type=password]')].every(field => field.value === '')"
                                        + " && !location.href.includes('password') && localStorage.length + sessionStorage.length === 0"))
                .isEqualTo(true);
        assertThat(Files.readString(temporary.resolve("data/security/accounts")))
                .doesNotContain(PASSWORD);
    }
}
