/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.dispatch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class TypeTableTest {
    sealed interface Shape {
        record Dot() implements Shape {}

        sealed interface Flat extends Shape {
            record Circle() implements Flat {}
        }
    }

    @Test
    void requiresEntriesForIndirectSubtypes() {
        TypeTable<Shape, String> table = new TypeTable<>(Shape.class);
        table.put(Shape.Dot.class, "dot");
        assertThatThrownBy(table::check)
                .isInstanceOf(IllegalStateException.class)
                .hasMessageContaining("no entry for class " + Shape.Flat.Circle.class.getName());
        assertThatThrownBy(() -> table.get(new Shape.Flat.Circle())).isInstanceOf(IllegalArgumentException.class);
        table.put(Shape.Flat.Circle.class, "circle");
        table.check();
        assertThat(table.get(new Shape.Flat.Circle())).isEqualTo("circle");
    }

    @Test
    void rejectsDuplicateEntry() {
        TypeTable<Shape, String> table = new TypeTable<>(Shape.class);
        table.put(Shape.Dot.class, "dot");
        assertThatThrownBy(() -> table.put(Shape.Dot.class, "point")).isInstanceOf(IllegalStateException.class);
    }
}
