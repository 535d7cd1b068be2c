/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.oidc;

import com.sun.net.httpserver.HttpServer;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.math.BigInteger;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.charset.StandardCharsets;
import java.security.GeneralSecurityException;
import java.security.KeyPair;
import java.security.KeyPairGenerator;
import java.security.Signature;
import java.security.interfaces.RSAPublicKey;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.Collectors;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;

/** An in-process OpenID provider that issues access tokens and publishes its public key. */
public final class OpenIdProvider implements AutoCloseable {
    public static final String ISSUER = "https://id.test/realms/plant";
    public static final String AUDIENCE = "plant";

    private final String keyId;
    private final KeyPair keys;
    private final HttpServer http;

    public OpenIdProvider(String keyId) {
        this.keyId = keyId;
        try {
            KeyPairGenerator generator = KeyPairGenerator.getInstance("RSA");
            generator.initialize(2048);
            keys = generator.generateKeyPair();
            http = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
        http.createContext("/keys", exchange -> {
            byte[] response = keySet().getBytes(StandardCharsets.US_ASCII);
            exchange.getResponseHeaders().set("Content-Type", "application/json");
            exchange.sendResponseHeaders(200, response.length);
            exchange.getResponseBody().write(response);
            exchange.close();
        });
        http.start();
    }

    private String keySet() {
        RSAPublicKey key = (RSAPublicKey) keys.getPublic();
        return "{\"keys\":["
                + json(Map.of(
                        "kty",
                        "RSA",
                        "use",
                        "sig",
                        "alg",
                        "RS256",
                        "kid",
                        keyId,
                        "n",
                        encodeUnsigned(key.getModulus()),
                        "e",
                        encodeUnsigned(key.getPublicExponent())))
                + "]}";
    }

    private static String encodeUnsigned(BigInteger value) {
        byte[] bytes = value.toByteArray();
        int sign = bytes[0] == 0 ? 1 : 0;
        byte[] magnitude = new byte[bytes.length - sign];
        System.arraycopy(bytes, sign, magnitude, 0, magnitude.length);
        return base64(magnitude);
    }

    /** Returns the JWKS URL. */
    public String jwksUrl() {
        return "http://127.0.0.1:" + http.getAddress().getPort() + "/keys";
    }

    /** Returns a token for a user with the given role, valid for one hour. */
    public String token(String name, String role) {
        return sign(claims(name, role, Duration.ofHours(1)));
    }

    /** Returns valid claims for a user. */
    public static Map<String, Object> claims(String name, String role, Duration ttl) {
        Map<String, Object> claims = new LinkedHashMap<>();
        claims.put("iss", ISSUER);
        claims.put("aud", AUDIENCE);
        claims.put("sub", "1");
        claims.put("preferred_username", name);
        claims.put("role", role);
        claims.put("exp", Instant.now().plus(ttl).getEpochSecond());
        return claims;
    }

    /** Returns a token signed by this provider. */
    public String sign(Map<String, Object> claims) {
        String text = header("RS256") + "." + body(claims);
        try {
            Signature signature = Signature.getInstance("SHA256withRSA");
            signature.initSign(keys.getPrivate());
            signature.update(text.getBytes(StandardCharsets.US_ASCII));
            return text + "." + base64(signature.sign());
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns an unsigned token with algorithm {@code none}. */
    public String unsigned(Map<String, Object> claims) {
        return header("none") + "." + body(claims) + ".";
    }

    /** Returns a token signed with the public key as an HMAC secret (algorithm confusion). */
    public String signedWithPublicKey(Map<String, Object> claims) {
        String text = header("HS256") + "." + body(claims);
        try {
            Mac mac = Mac.getInstance("HmacSHA256");
            mac.init(new SecretKeySpec(keys.getPublic().getEncoded(), "HmacSHA256"));
            return text + "." + base64(mac.doFinal(text.getBytes(StandardCharsets.US_ASCII)));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private String header(String algorithm) {
        return base64(json(Map.of("alg", algorithm, "kid", keyId, "typ", "JWT")).getBytes(StandardCharsets.US_ASCII));
    }

    private static String body(Map<String, Object> claims) {
        return base64(json(claims).getBytes(StandardCharsets.US_ASCII));
    }

    private static String base64(byte[] bytes) {
        return Base64.getUrlEncoder().withoutPadding().encodeToString(bytes);
    }

    private static String json(Map<String, ?> fields) {
        return fields.entrySet().stream()
                .map(field -> quote(field.getKey()) + ":"
                        + (field.getValue() instanceof Number number
                                ? number.toString()
                                : quote((String) field.getValue())))
                .collect(Collectors.joining(",", "{", "}"));
    }

    private static String quote(String text) {
        return text.chars().mapToObj("\\u%04x"::formatted).collect(Collectors.joining("", "\"", "\""));
    }

    @Override
    public void close() {
        http.stop(0);
    }
}
