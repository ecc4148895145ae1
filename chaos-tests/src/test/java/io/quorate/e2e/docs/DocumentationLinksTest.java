package io.quorate.e2e.docs;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;

/** Checks that references to files and headings of this repository resolve. */
class DocumentationLinksTest {
  private static final Path ROOT = Path.of("..").toAbsolutePath().normalize();
  private static final Pattern CODE_BLOCK = Pattern.compile("(?ms)^ *```.*?^ *```");
  private static final Pattern LINK = Pattern.compile("]\\((?![a-z]+:)([^)#\\s]*)#?([^)\\s]*)\\)");
  private static final Pattern PAGE = Pattern.compile("\\b(docs/[\\w/-]+\\.md)#?([\\w-]*)");
  private static final Pattern HEADING = Pattern.compile("(?m)^#+ (.*)");

  /** Directories that hold build output, installed packages or the state of tools. */
  private static final Pattern SKIPPED_DIRECTORY =
      Pattern.compile("(.*/)?(target|node_modules|\\..*)");

  @Test
  void markdownLinksResolve() throws IOException {
    var broken = new ArrayList<String>();
    for (Path page : files(".*\\.md")) {
      for (var link : LINK.matcher(prose(page)).results().toList()) {
        Path target = link.group(1).isEmpty() ? page : page.resolveSibling(link.group(1));
        if (!resolves(target, link.group(2))) {
          broken.add(ROOT.relativize(page) + ": " + link.group());
        }
      }
    }
    assertEquals("", String.join("\n", broken));
  }

  @Test
  void pagesThatSourcesMentionExist() throws IOException {
    var broken = new ArrayList<String>();
    for (Path source : files(".*\\.(java|proto|yaml|xml|sh|service)")) {
      for (var page : PAGE.matcher(Files.readString(source)).results().toList()) {
        if (!resolves(ROOT.resolve(page.group(1)), page.group(2))) {
          broken.add(ROOT.relativize(source) + ": " + page.group());
        }
      }
    }
    assertEquals("", String.join("\n", broken));
  }

  private static boolean resolves(Path target, String anchor) throws IOException {
    if (!Files.exists(target)) {
      return false;
    }
    return anchor.isEmpty()
        || HEADING.matcher(prose(target)).results().anyMatch(h -> slug(h.group(1)).equals(anchor));
  }

  /** Returns the anchor that GitHub generates for a heading. */
  private static String slug(String heading) {
    return heading.strip().toLowerCase(Locale.ROOT).replaceAll("[^\\w -]", "").replace(' ', '-');
  }

  private static String prose(Path page) throws IOException {
    return CODE_BLOCK.matcher(Files.readString(page)).replaceAll("");
  }

  /** Returns the files with a matching name, outside the skipped directories. */
  static List<Path> files(String regex) throws IOException {
    var files = new ArrayList<Path>();
    Files.walkFileTree(
        ROOT,
        new SimpleFileVisitor<>() {
          @Override
          public FileVisitResult preVisitDirectory(Path directory, BasicFileAttributes attributes) {
            return SKIPPED_DIRECTORY.matcher(ROOT.relativize(directory).toString()).matches()
                ? FileVisitResult.SKIP_SUBTREE
                : FileVisitResult.CONTINUE;
          }

          @Override
          public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) {
            if (file.getFileName().toString().matches(regex)) {
              files.add(file);
            }
            return FileVisitResult.CONTINUE;
          }
        });
    return files;
  }
}
