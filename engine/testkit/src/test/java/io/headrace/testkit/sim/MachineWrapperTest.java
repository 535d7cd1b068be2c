/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import static org.assertj.core.api.Assertions.assertThat;

import java.lang.reflect.Method;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class MachineWrapperTest {
    /** An inherited default method would hide the wrapped machine's implementation from the simulator. */
    @ParameterizedTest
    @ValueSource(classes = {CheckedMachine.class, ForwardingMachine.class})
    void overridesEveryDefaultMethod(Class<?> wrapper) {
        assertThat(wrapper.getMethods()).filteredOn(Method::isDefault).isEmpty();
    }
}
