package io.millrace.proxy.config.value;

import io.millrace.proxy.config.schema.Refused;
import io.millrace.proxy.config.schema.ScalarType;
import io.millrace.proxy.config.schema.Scalars;
import io.millrace.proxy.config.schema.Variables;
import java.net.InetAddress;
import org.jspecify.annotations.NullMarked;

/** The types of values that name one machine's address or interface. They are strict enough for generated files. */
@NullMarked
public final class MachineTypes {

    public static final int MAX_ADDRESS_LENGTH = 64;
    public static final String IP_FORM = "[0-9A-Fa-f:.]+";
    private static final String IP_EXPECTED = "an IP address such as 10.0.0.254 or 2001:db8::1";

    public static final ScalarType<InetAddress> IP = Scalars.text(
                    IP_EXPECTED, MAX_ADDRESS_LENGTH, IP_FORM, text -> unicast(text, IP_EXPECTED))
            .expanding(Variables.Scope.ANYWHERE);

    public static final ScalarType<String> INTERFACE = Scalars.text(
                    "a network interface such as eth0", 15, "[A-Za-z0-9_][A-Za-z0-9_.-]*", text -> text)
            .expanding(Variables.Scope.ANYWHERE);

    private MachineTypes() {}

    public static InetAddress unicast(String text, String expected) throws Refused {
        InetAddress ip = IpLiteral.parseOrNull(text);
        if (ip == null || ip.isAnyLocalAddress() || ip.isMulticastAddress()) {
            throw new Refused(ip == null ? "not an IP address" : "not the address of one machine", expected);
        }
        return ip;
    }
}
