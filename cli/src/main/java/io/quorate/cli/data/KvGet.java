package io.quorate.cli.data;

import io.quorate.cli.ClientCommand;
import io.quorate.cli.ExitCode;
import io.quorate.client.Bytes;
import io.quorate.client.GetResult;
import io.quorate.client.KeyValue;
import io.quorate.client.QuorateClient;
import io.quorate.json.Json;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code quorate kv get}. */
@Command(
    name = "get",
    description = {
      "Shows a key's value, byte for byte, and a line end. Control characters are shown as \\xNN at"
          + " a terminal.",
      "Exit code 1 and nothing on stdout when there is no such key; with -o json the object says"
          + " \"found\":false."
    },
    footer = {
      "",
      "Examples:",
      "  quorate kv get user:1",
      "  quorate kv get photo:1 --raw > ada.jpg",
      "  quorate kv get user:1 --consistency bounded:500ms --preference nearest -o json"
    })
final class KvGet extends ClientCommand {
  @Parameters(paramLabel = "KEY", description = "The key.")
  private String key = "";

  @Option(names = "--raw", description = "No line end after the value.")
  private boolean raw;

  @Mixin private ByteEncodingOptions forms = new ByteEncodingOptions();
  @Mixin private ReadOptions read = new ReadOptions();

  KvGet() {}

  KvGet(String key) {
    this.key = key;
  }

  @Override
  protected int run(QuorateClient client) {
    var result = read.of(client.kv()).get(forms.key(key));
    if (output().json()) {
      output().document(json(result));
    } else {
      result.value().ifPresent(this::print);
      if (!result.found()) output().note("quorate: there is no key " + key);
    }
    return result.found() ? ExitCode.DONE : ExitCode.FAILED;
  }

  private void print(Bytes value) {
    if (forms.ofValues() == ByteEncoding.TEXT) {
      var shown = TsvText.controls(value.utf8());
      if (shown.equals(value.utf8()) || raw || !terminal().interactive())
        output().raw(value.toByteArray());
      else output().text(shown);
    } else output().text(forms.ofValues().write(value));
    if (!raw) output().text("\n");
  }

  private Json.Fields json(GetResult result) {
    var fields = forms.addKey(Json.fields(), forms.key(key));
    result
        .value()
        .ifPresentOrElse(value -> forms.addValue(fields, value), () -> fields.add("value", null));
    fields
        .add("version", result.kv().map(KeyValue::version).orElse(0L))
        .add("found", result.found());
    result.kv().ifPresent(kv -> ByteEncodingOptions.addPosition(fields, kv));
    return fields.add("evidence", ResponseHeaderJson.of(result.evidence()));
  }
}
