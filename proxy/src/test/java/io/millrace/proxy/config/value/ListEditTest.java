package io.millrace.proxy.config.value;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.List;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class ListEditTest {
    private static List<Object> objects(int count) {
        return Stream.generate(Object::new).limit(count).toList();
    }

    @Test
    void anEditTurnsOneListIntoTheOther() {
        Random random = new Random(115);
        for (int round = 0; round < 500; round++) {
            List<Object> before = objects(random.nextInt(12));
            List<Object> after = new ArrayList<>(before);
            for (int edits = random.nextInt(5); edits > 0; edits--) {
                Object element =
                        after.isEmpty() || random.nextBoolean() ? new Object() : after.remove(random.nextInt(after.size()));
                if (random.nextBoolean()) {
                    after.add(random.nextInt(after.size() + 1), element);
                }
            }
            BitSet marked = BitSet.valueOf(new long[] {random.nextInt(1 << before.size())});

            ListEdit edit = ListEdit.between(before, after);

            List<Object> edited = new ArrayList<>(before);
            edit.applyTo(edited, after::get);
            assertThat(edited).isEqualTo(after);
            assertThat(edit.moved(marked).stream().mapToObj(after::get).toList())
                    .isEqualTo(marked.stream()
                            .filter(position -> !edit.removed().get(position))
                            .mapToObj(before::get)
                            .toList());
        }
    }

    @Test
    void changesThatAreFarApartLeaveTheRestAlone() {
        List<Object> before = objects(5000);
        List<Object> after = new ArrayList<>(before);
        after.set(4990, new Object());
        after.subList(2000, 2100).clear();
        after.add(3, new Object());

        ListEdit edit = ListEdit.between(before, after);

        assertThat(edit.removed().cardinality()).isEqualTo(101);
        assertThat(edit.inserted().stream()).containsExactly(3, 4891);
    }
}
