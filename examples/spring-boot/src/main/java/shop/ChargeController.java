package shop;

import org.springframework.http.HttpHeaders;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.*;
import tools.jackson.databind.json.JsonMapper;

/** Records one charge for each task, however often schedd delivers it. */
@RestController
class ChargeController {
  record Charge(String customer, long cents) {}

  private final WebhookVerifier verifier;
  private final JdbcTemplate database;
  private final JsonMapper json;

  ChargeController(WebhookVerifier verifier, JdbcTemplate database, JsonMapper json) {
    this.verifier = verifier;
    this.database = database;
    this.json = json;
  }

  @PostMapping("/charge")
  @Transactional(rollbackFor = Exception.class)
  public void charge(@RequestHeader HttpHeaders headers, @RequestBody byte[] body) throws Exception {
    var id = verifier.verify(headers, body);
    // A concurrent repeat waits here until the first request commits or rolls back.
    var claim = "insert into handled_webhooks (id) values (?) on conflict do nothing";
    if (database.update(claim, id) == 0) return;

    var charge = json.readValue(body, Charge.class);
    database.update("insert into charges values (?, ?)", charge.customer(), charge.cents());
  }
}
