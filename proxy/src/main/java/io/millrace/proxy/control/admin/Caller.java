package io.millrace.proxy.control.admin;

/**
 * Who asks, for the log.
 *
 * @param name of the token, or of the certificate; {@link #ANYBODY} where nobody has to show anything
 * @param address from where
 */
public record Caller(String name, String address) {

    static final String ANYBODY = "anybody";

    @Override
    public String toString() {
        return name + " from " + address;
    }
}
