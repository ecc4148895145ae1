package example;

import io.quorate.client.QuorateClient;
import io.quorate.client.WriteConcern;
import org.springframework.boot.CommandLineRunner;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.SpringBootVersion;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** Writes a key. Run with {@code --quorate.endpoints=HOST:PORT,HOST:PORT}. */
@SpringBootApplication
public class Application {
  @Bean
  QuorateClient quorate(
      @org.springframework.beans.factory.annotation.Value(
              "${quorate.endpoints:127.0.0.1:7400,127.0.0.1:7410}")
          String[] endpoints) {
    return QuorateClient.builder().endpoints(endpoints).build();
  }

  @Bean
  CommandLineRunner put(QuorateClient quorate) {
    return arguments ->
        System.out.println(
            "Spring Boot "
                + SpringBootVersion.getVersion()
                + ": version "
                + quorate
                    .kv()
                    .withWriteConcern(WriteConcern.COMMITTED)
                    .put("spring", "boot")
                    .version());
  }

  public static void main(String[] arguments) {
    SpringApplication.run(Application.class, arguments);
  }
}
