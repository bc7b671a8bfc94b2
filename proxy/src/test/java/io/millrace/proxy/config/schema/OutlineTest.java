package io.millrace.proxy.config.schema;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

/** A file that is split into items gives the nodes and the errors that the library finds in its whole text. */
class OutlineTest {
    private static final long SEED = Long.getLong("seed", 115);
    private static final int TEXTS = Integer.getInteger("texts", 3000);

    private static final String FILE = """
            x-a: &a { max-body: 1KiB, b: [ 1, 2 ] }
            x-b: &b
              <<: *a
              pool: "x"
            x-w: &w word
            listeners:
              - routes:   # all of them
                  # first
                  - { match: { host: a.test, path: /x }, pool: p, n: -1 }
                  - match:
                      host: [ a, 'b''s', "c\\n\\"d" ]   # Köln
                      path: =/a#b

                    <<: [ *a, *b ]
                    pool: ${POOL:-p}
            # outdented
                  - &own { a: 1 }
                  - { <<: *own, "k": *w, l: [ { m: null }, [], {} ],
                      n: http://a:80/ x, o: ~, }
                  - respond:
                      body: |
                        text
                tls:
                  certificates:
                  - a.pem
                  - "b.pem"
                  - certificate: c.pem
                    key: 1.5
            pools:
            - name: p
              endpoints:
              - 10.0.0.1:80
              -   address: b
                  weight: 2
              zones:
                - - true
                  - y
            - { name: q, <<: *b }
            """;

    private static final List<String> INSERTS = List.of(
            " ",
            " ",
            "  ",
            "\n",
            "\n  ",
            "\n      ",
            "\r\n",
            "\r",
            "\t",
            "-",
            "- ",
            ":",
            ": ",
            "#",
            " #",
            ",",
            "[",
            "]",
            "{",
            "}",
            "'",
            "\"",
            "\\",
            "?",
            "? ",
            "&a ",
            "*a",
            "*a ",
            "!",
            "|",
            ">",
            "%",
            "@",
            "<<: ",
            "---\n",
            "...\n",
            "é",
            "\u00a0",
            "\u0085",
            "\u2028",
            "\ufeff",
            "\u0001",
            "\ud83d\ude00",
            "x",
            "routes:\n",
            "pools: |\n");

    private record Parsed(List<String> nodes, Object problems, int items) {}

    @Test
    void anyTextGivesWhatTheLibraryFinds() {
        Random random = new Random(SEED);
        SectionCache cache = new SectionCache();
        int split = 0;
        for (int step = 0; step < TEXTS; step++) {
            StringBuilder text = new StringBuilder(random.nextInt(8) == 0 ? FILE.replace("\n", "\r\n") : FILE);
            for (int edits = random.nextInt(3); edits >= 0; edits--) {
                int at = random.nextInt(text.length());
                int removed = random.nextBoolean() ? 0 : random.nextInt(random.nextInt(20) == 0 ? 400 : 4);
                text.replace(
                        at, at + removed, random.nextInt(4) == 0 ? "" : INSERTS.get(random.nextInt(INSERTS.size())));
            }

            Parsed quick = parseInItems(text.toString(), cache);

            Parsed whole = parse(text.toString(), new Reading("t", Map.of()));
            assertThat(List.of(quick.nodes(), quick.problems()))
                    .as("seed %d, step %d:%n%s", SEED, step, text)
                    .isEqualTo(List.of(whole.nodes(), whole.problems()));
            split += quick.items() > 0 ? 1 : 0;
        }
        assertThat(split).isBetween(TEXTS / 4, TEXTS * 3 / 4);
    }

    @Test
    void onlyItemsWithAnAnchorOrRareSyntaxAreLeftToTheLibrary() {
        // Of ten: a number with a sign, an anchor and a block scalar.
        assertThat(parseInItems(FILE, new SectionCache()).items()).isEqualTo(7);
    }

    @Test
    void aListWithinATextStaysText() {
        String text = "body: |\n  pools:\n  - a\n  - b\n";

        assertThat(parseInItems(text, new SectionCache())).isEqualTo(parse(text, new Reading("t", Map.of())));
    }

    private static Parsed parseInItems(String text, SectionCache cache) {
        return cache.use("t", pass -> {
            Parsed parsed = parse(text, new Reading("t", Map.of(), pass, () -> {}));
            pass.commit();
            return parsed;
        });
    }

    private static Parsed parse(String text, Reading reading) {
        byte[] bytes = text.getBytes(StandardCharsets.UTF_8);
        Outline outline = Outline.of(bytes, reading);
        assertThat(outline.text().bytes()).isEqualTo(bytes);
        Node root = YamlTree.parseOrNull(outline, null, reading);
        List<String> nodes = new ArrayList<>();
        int items = root == null ? 0 : list(root, 0, nodes);
        ParseBudget budget = reading.state(ParseBudget.class, ParseBudget::new);
        nodes.add(budget.nodes + " nodes, " + budget.merged + " merged");
        return new Parsed(nodes, reading.problems(), items);
    }

    /** Returns the number of items. */
    private static int list(Node node, int depth, List<String> nodes) {
        String value = node instanceof ScalarNode scalar ? scalar.getScalarStyle() + scalar.getValue() : "";
        nodes.add(depth + " " + Spot.of(node, "") + node.getTag() + " " + value);
        List<Node> children = new ArrayList<>();
        if (node instanceof MappingNode mapping) {
            mapping.getValue().forEach(entry -> children.addAll(List.of(entry.getKeyNode(), entry.getValueNode())));
        } else if (node instanceof SequenceNode sequence) {
            children.addAll(sequence.getValue());
        }
        int items = ListItem.of(node) == null ? 0 : 1;
        for (Node child : depth < 10 ? children : List.<Node>of()) {
            items += list(child, depth + 1, nodes);
        }
        return items;
    }
}
