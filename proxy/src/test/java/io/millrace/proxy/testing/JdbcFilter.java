package io.millrace.proxy.testing;

import io.millrace.plugin.FilterFactory;
import io.millrace.plugin.FilterResult;
import io.millrace.plugin.HttpFilter;
import io.millrace.plugin.PluginContext;
import java.sql.Connection;
import java.sql.Driver;
import java.sql.DriverManager;
import java.sql.DriverPropertyInfo;
import java.sql.SQLException;
import java.util.Properties;
import java.util.logging.Logger;

/** A plug-in that responds with the jar of the JDBC driver that it finds. */
public final class JdbcFilter implements FilterFactory {
    @Override
    public String name() {
        return "jdbc";
    }

    @Override
    public HttpFilter create(PluginContext context) throws SQLException {
        String jar =
                DriverManager.getDriver("jdbc:test").getClass().getClassLoader().getName();
        return request -> FilterResult.respond(200, jar);
    }

    /** While it is registered, the system property {@code driver.JAR} is set. */
    public static final class TestDriver implements Driver {
        static {
            String property = "driver." + TestDriver.class.getClassLoader().getName();
            try {
                DriverManager.registerDriver(new TestDriver(), () -> {
                    System.clearProperty(property);
                    System.setProperty(
                            "driver.releasedBy", Thread.currentThread().getName());
                });
                System.setProperty(property, "registered");
            } catch (SQLException e) {
                throw new IllegalStateException(e);
            }
        }

        @Override
        public Connection connect(String url, Properties info) {
            return null;
        }

        @Override
        public boolean acceptsURL(String url) {
            return url.equals("jdbc:test");
        }

        @Override
        public DriverPropertyInfo[] getPropertyInfo(String url, Properties info) {
            return new DriverPropertyInfo[0];
        }

        @Override
        public int getMajorVersion() {
            return 1;
        }

        @Override
        public int getMinorVersion() {
            return 0;
        }

        @Override
        public boolean jdbcCompliant() {
            return false;
        }

        @Override
        public Logger getParentLogger() {
            return Logger.getGlobal();
        }
    }
}
