package io.millrace.proxy.control.client;

import java.lang.reflect.Constructor;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;
import tools.jackson.databind.BeanDescription;
import tools.jackson.databind.DatabindException;
import tools.jackson.databind.DeserializationConfig;
import tools.jackson.databind.DeserializationContext;
import tools.jackson.databind.deser.SettableBeanProperty;
import tools.jackson.databind.deser.ValueInstantiator;
import tools.jackson.databind.deser.bean.PropertyValueBuffer;
import tools.jackson.databind.introspect.AnnotatedConstructor;
import tools.jackson.databind.module.SimpleValueInstantiators;

/**
 * Has Jackson create records by plain reflection. Its method handles make the JVM generate classes for each shape of
 * record, which takes a quarter of the time of a short command.
 */
@NullMarked
final class RecordConstructors extends SimpleValueInstantiators {

    @Override
    public ValueInstantiator modifyValueInstantiator(
            DeserializationConfig config, BeanDescription.Supplier bean, ValueInstantiator usual) {
        return bean.getBeanClass().isRecord() && usual.getWithArgsCreator() instanceof AnnotatedConstructor constructor
                ? new Reflective(usual, constructor.getAnnotated())
                : usual;
    }

    private static final class Reflective extends ValueInstantiator.Delegating {
        private final Constructor<?> constructor;

        Reflective(ValueInstantiator usual, Constructor<?> constructor) {
            super(usual);
            this.constructor = constructor;
        }

        @Override
        public ValueInstantiator createContextual(DeserializationContext context, BeanDescription.Supplier bean) {
            return this;
        }

        @Override
        public Object createFromObjectWith(
                DeserializationContext context, SettableBeanProperty[] members, PropertyValueBuffer values) {
            @Nullable Object[] arguments = values.getParameters(context, members);
            try {
                return constructor.newInstance(arguments);
            } catch (ReflectiveOperationException e) {
                throw DatabindException.from(context, "cannot create " + constructor.getName(), e);
            }
        }
    }
}
