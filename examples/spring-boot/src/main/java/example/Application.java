package example;

import io.quorate.client.QuorateClient;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.http.ResponseEntity;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestBody;
import org.springframework.web.bind.annotation.RestController;

/** Stores a greeting for each name, with the client that the Quorate starter configures. */
@SpringBootApplication
@RestController
public class Application {
  private final QuorateClient quorate;

  Application(QuorateClient quorate) {
    this.quorate = quorate;
  }

  @PutMapping("/greetings/{name}")
  void put(@PathVariable String name, @RequestBody String greeting) {
    quorate.kv().put("greeting/" + name, greeting);
  }

  @GetMapping(path = "/greetings/{name}", produces = "text/plain")
  ResponseEntity<String> get(@PathVariable String name) {
    return ResponseEntity.of(quorate.kv().get("greeting/" + name).valueString());
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }
}
