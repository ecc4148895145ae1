package io.quorate.cli;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.net.spi.InetAddressResolver;
import java.net.spi.InetAddressResolverProvider;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** A name resolver for which tests supply answers. It delegates other names to the built-in one. */
public final class HangingNames extends InetAddressResolverProvider {
  /** The IP address of each name. A lookup blocks until the answer is complete. */
  static final Map<String, CompletableFuture<String>> ANSWERS = new ConcurrentHashMap<>();

  @Override
  public InetAddressResolver get(Configuration configuration) {
    var builtin = configuration.builtinResolver();
    return new InetAddressResolver() {
      @Override
      public Stream<InetAddress> lookupByName(String host, LookupPolicy policy)
          throws UnknownHostException {
        var answer = ANSWERS.get(host);
        if (answer == null) {
          return builtin.lookupByName(host, policy);
        }
        try {
          return Stream.of(InetAddress.ofLiteral(answer.join()));
        } catch (CompletionException e) {
          throw new UnknownHostException(host);
        }
      }

      @Override
      public String lookupByAddress(byte[] address) throws UnknownHostException {
        return builtin.lookupByAddress(address);
      }
    };
  }

  @Override
  public String name() {
    return "hanging";
  }
}
