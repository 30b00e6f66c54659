package io.raftqueue.server;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InvalidClassException;
import java.io.ObjectInputStream;
import java.io.ObjectOutputStream;
import java.io.Serializable;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;
import javax.management.AttributeChangeNotificationFilter;
import javax.management.NotificationFilterSupport;
import javax.management.ObjectName;
import javax.management.Query;
import javax.management.relation.MBeanServerNotificationFilter;
import org.junit.jupiter.api.Test;

class SerialFilterTest {
    /** A class that no JMX client would send. */
    private static final class UnexpectedClass implements Serializable {
        private static final long serialVersionUID = 1L;
    }

    private static Object roundTrip(Object object) throws IOException, ClassNotFoundException {
        var bytes = new ByteArrayOutputStream();
        try (var out = new ObjectOutputStream(bytes)) {
            out.writeObject(object);
        }
        try (var in = new ObjectInputStream(new ByteArrayInputStream(bytes.toByteArray()))) {
            in.setObjectInputFilter(SerialFilter::check);
            return in.readObject();
        }
    }

    private static Object roundTripOnRmiThread(Object object) throws Exception {
        var read = new FutureTask<>(() -> roundTrip(object));
        new Thread(read, "RMI TCP Connection(1)-127.0.0.1").start();
        return read.get();
    }

    @Test
    void nothingIsReadOnOrdinaryThreads() {
        assertThatThrownBy(() -> roundTrip(new ArrayList<>(List.of("x")))).isInstanceOf(InvalidClassException.class);
        assertThatThrownBy(() -> roundTrip(new UnexpectedClass())).isInstanceOf(InvalidClassException.class);
    }

    @Test
    void jmxMayReadWhatItsClientsSendAndNothingElse() throws Exception {
        var name = new ObjectName("io.raftqueue:type=Node,node=node01");

        assertThat(roundTripOnRmiThread(name)).isEqualTo(name);
        assertThat(roundTripOnRmiThread(new Object[] {"node04", 7L, true}))
                .isEqualTo(new Object[] {"node04", 7L, true});
        assertThatThrownBy(() -> roundTripOnRmiThread(new UnexpectedClass()))
                .hasCauseInstanceOf(InvalidClassException.class);
        assertThatThrownBy(() -> roundTripOnRmiThread(URI.create("http://example.org")))
                .hasCauseInstanceOf(InvalidClassException.class);
    }

    @Test
    void jmxMayReadTheStandardFiltersAndQueries() throws Exception {
        var registrations = new MBeanServerNotificationFilter();
        registrations.enableObjectName(new ObjectName("io.raftqueue:type=Node,node=node01"));
        for (Object sent : List.of(
                registrations,
                new NotificationFilterSupport(),
                new AttributeChangeNotificationFilter(),
                Query.gt(Query.attr("Ready"), Query.value(0)))) {
            assertThat(roundTripOnRmiThread(sent)).hasSameClassAs(sent);
        }
    }
}
