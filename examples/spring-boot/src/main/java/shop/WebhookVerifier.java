package shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.security.GeneralSecurityException;
import java.security.MessageDigest;
import java.time.Instant;
import java.util.Base64;
import javax.crypto.Mac;
import javax.crypto.spec.SecretKeySpec;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.http.HttpHeaders;
import org.springframework.http.HttpStatus;
import org.springframework.stereotype.Component;
import org.springframework.web.server.ResponseStatusException;

/** Checks the HMAC signature and the age of a request, as Standard Webhooks defines them. */
@Component
class WebhookVerifier {
  private static final long TOLERANCE_SECONDS = 300;

  private final SecretKeySpec key;

  WebhookVerifier(@Value("${webhook.secret}") String secret) {
    key = new SecretKeySpec(Base64.getDecoder().decode(secret.replace("whsec_", "")), "HmacSHA256");
  }

  /** Returns the signed id, which all attempts of a task share, or answers 401. */
  String verify(HttpHeaders headers, byte[] body) throws GeneralSecurityException {
    var id = headers.getFirst("webhook-id");
    var sent = headers.getFirst("webhook-timestamp");
    var signatures = headers.getFirst("webhook-signature");
    if (id != null && signatures != null && isRecent(sent)) {
      var mac = Mac.getInstance(key.getAlgorithm());
      mac.init(key);
      mac.update((id + "." + sent + ".").getBytes(UTF_8));
      var expected = "v1," + Base64.getEncoder().encodeToString(mac.doFinal(body));
      // While a secret is being rotated, a request has two signatures.
      for (var signature : signatures.split(" ")) {
        if (MessageDigest.isEqual(expected.getBytes(UTF_8), signature.getBytes(UTF_8))) return id;
      }
    }
    throw new ResponseStatusException(HttpStatus.UNAUTHORIZED);
  }

  private static boolean isRecent(String seconds) {
    return seconds != null
        && seconds.matches("\\d{1,12}")
        && Math.abs(Instant.now().getEpochSecond() - Long.parseLong(seconds)) <= TOLERANCE_SECONDS;
  }
}
