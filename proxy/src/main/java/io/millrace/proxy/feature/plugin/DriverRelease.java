package io.millrace.proxy.feature.plugin;

import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.Collections;
import org.jspecify.annotations.NullMarked;

/**
 * Deregisters the JDBC drivers of its own class loader. {@link DriverManager} allows that to no other, so
 * {@link PluginClassLoader} defines a copy of this class. It may use only the JDK.
 */
@NullMarked
public final class DriverRelease {
    private DriverRelease() {}

    public static void run() throws SQLException {
        // Listing the drivers can initialize, and so register, one with the same name as another jar's.
        DriverManager.getDrivers();
        for (Driver driver : Collections.list(DriverManager.getDrivers())) {
            if (DriverRelease.class.getClassLoader().equals(driver.getClass().getClassLoader())) {
                DriverManager.deregisterDriver(driver);
            }
        }
    }
}
