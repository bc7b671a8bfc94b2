package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Two Tomcat services that do not share their sessions. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class TomcatIT {

    private static final String SERVER = """
            mkdir -p conf temp webapps/ROOT/docs
            cp /usr/share/tomcat10/skel/conf/{web.xml,catalina.properties} conf
            [[ $URL != https:* ]] || valve=$(grep '^<Valve' "$2")
            service() {
                echo "<Service name='s$1'><Connector address='127.0.0.1' port='$1'/>
                    <Engine name='e$1' defaultHost='localhost'><Host name='localhost'>${valve:-}</Host></Engine></Service>"
            }
            echo "<Server port='-1'>$(service 8081)$(service 8082)</Server>" >conf/server.xml
            seq 5000 | tee webapps/ROOT/index.html >webapps/ROOT/docs/index.html
            cat >webapps/ROOT/cart.jsp <<'END'
            <%@ page trimDirectiveWhitespaces="true" %><%
            String item = request.getParameter("item");
            long bytes = request.getInputStream().transferTo(java.io.OutputStream.nullOutputStream());
            if (item == null) {
                out.println(request.getRequestURL() + ":" + session.getAttribute("cart"));
            } else {
                session.setAttribute("cart", (session.isNew() ? "" : session.getAttribute("cart")) + " " + item + "=" + bytes);
                response.sendRedirect(response.encodeRedirectURL("cart.jsp"));
            }
            %>
            END
            JAVA_HOME=$1 JAVA_OPTS=-XX:TieredStopAtLevel=1 CATALINA_BASE=$PWD /usr/share/tomcat10/bin/catalina.sh run &
            await fetch 127.0.0.1:8081/cart.jsp
            await fetch 127.0.0.1:8082/cart.jsp
            """;

    private static final String CLIENT = """
            visit() { fetch -L -b $1.cookies -c $1.cookies "${@:2}" | sed -E "s|$URL||; s/jsessionid=\\w+/jsessionid/"; }
            visit ann -d item=tea $URL/cart.jsp
            visit bob -d item=jam $URL/cart.jsp
            large_file large
            in_flight visit ann -H 'Content-Type: image/png' --data-binary @large "$URL/cart.jsp?item=photo"
            visit ann $URL/cart.jsp
            visit bob $URL/cart.jsp
            visit eve $URL/cart.jsp
            tag=$(fetch -L -o page -w '%header{etag}' $URL/docs)
            seq 5000 | cmp - page
            status --compressed -H "If-None-Match: $tag" $URL/docs/
            fetch -r -5 $URL/docs/
            """;

    @EachSetup
    void aSessionKeepsItsCart(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Tomcat", setup, directory)) {
            application.start(SERVER, System.getProperty("java.home"), Recipe.PAGE);
            assertThat(application.run(CLIENT)).isEqualTo("""
                    /cart.jsp;jsessionid: tea=0
                    /cart.jsp;jsessionid: jam=0
                    /cart.jsp: tea=0 photo=41943040
                    /cart.jsp: tea=0 photo=41943040
                    /cart.jsp: jam=0
                    /cart.jsp:null
                    304
                    5000
                    """);
        }
    }
}
