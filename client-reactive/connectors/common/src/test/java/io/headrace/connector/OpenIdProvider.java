/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static java.nio.charset.StandardCharsets.US_ASCII;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;

/** An in-process OpenID provider that issues full-access tokens and serves its public key. */
public final class OpenIdProvider implements AutoCloseable {
    private static final String ISSUER = "https://id.test";

    private final KeyPair keys;
    private final HttpServer http;

    public OpenIdProvider() throws IOException, GeneralSecurityException {
        KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
        generator.initialize(2048);
        keys = generator.generateKeyPair();
        RSAPublicKey key = (RSAPublicKey) keys.getPublic();
        byte[] jwks = """
                {"keys":[{"kty":"RSA","use":"sig","alg":"RS256","kid":"only","n":"%s","e":"%s"}]}""".formatted(encodeUnsigned(key.getModulus()), encodeUnsigned(key.getPublicExponent()))
                .getBytes(US_ASCII);
        http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        http.createContext("/keys", exchange -> {
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, jwks.length);
            exchange.getResponseBody().write(jwks);
            exchange.close();
        });
        http.start();
    }

    /**
     * Starts a server with {@code --security on} that accepts this provider's tokens as well as the administrator
     * password.
     */
    public HeadraceServer startServer(Path directory, String... options) throws IOException {
        Path rules = Files.writeString(directory.resolve("oidc-rules"), "role=job:prn::*,READ_UPDATE\n");
        List<String> all = new ArrayList<>(List.of("--security", "on", "--oidc-rules", rules.toString()));
        all.addAll(List.of("--oidc-issuer", ISSUER, "--oidc-audience", "headrace"));
        all.addAll(
                List.of("--oidc-keys", "http://127.0.0.1:" + http.getAddress().getPort() + "/keys"));
        all.addAll(List.of(options));
        return HeadraceServer.start(directory, all.toArray(new String[0]));
    }

    /** Issues a token that is valid for one hour. */
    public String token() throws GeneralSecurityException {
        String header = """
                {"alg":"RS256","kid":"only","typ":"JWT"}""";
        String claims =
                """
                {"iss":"%s","aud":"headrace","sub":"job","role":"job","exp":%d}""".formatted(ISSUER, Instant.now().plus(Duration.ofHours(1)).getEpochSecond());
        String text = base64(header.getBytes(US_ASCII)) + "." + base64(claims.getBytes(US_ASCII));
        Signature signature = Signature.getInstance("SHA256withRSA");
        signature.initSign(keys.getPrivate());
        signature.update(text.getBytes(US_ASCII));
        return text + "." + base64(signature.sign());
    }

    private static String encodeUnsigned(BigInteger value) {
        byte[] bytes = value.toByteArray();
        return base64(Arrays.copyOfRange(bytes, bytes[0] == 0 ? 1 : 0, bytes.length));
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    @Override
    public void close() {
        http.stop(0);
    }
}
