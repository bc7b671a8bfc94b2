package io.millrace.proxy.lab.applications;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.proxy.lab.Browser;
import io.millrace.proxy.testing.OwnNetwork;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** Jupyter Server, which checks a browser's origin and cookies, with a Python kernel. */
@Tag("applications")
@ExtendWith(OwnNetwork.class)
class JupyterIT {

    private static final String SERVER = """
            JUPYTER_TOKEN=sesame jupyter-server --ip 127.0.0.1 &
            await fetch 127.0.0.1:8888/api
            """;

    private static final String CLIENT = """
            const headers = { 'X-XSRFToken': document.cookie.match(/_xsrf=([^;]*)/)[1] };
            window.api = (method, path, body) => fetch(`/api/${path}`, { method, headers, body: JSON.stringify(body) })
                .then(response => response.json());
            window.output = '';
            const code = `
            import os, time
            while not os.path.exists('note.txt') or not os.path.getsize('note.txt'):
                print('.', end='', flush=True)
                time.sleep(0.2)
            print(open('note.txt').read() * 100000, end='!')`;
            return api('POST', 'kernels', {}).then(kernel => {
              const socket = new WebSocket(`${origin.replace('http', 'ws')}/api/kernels/${kernel.id}/channels`);
              socket.onopen = () => socket.send(JSON.stringify({
                channel: 'shell', header: { msg_id: '1', msg_type: 'execute_request', version: '5.3' },
                parent_header: {}, metadata: {}, content: { code, silent: false } }));
              socket.onmessage = message => output += JSON.parse(message.data).content.text ?? '';
              socket.onclose = () => output += 'closed!';
            });
            """;

    @EachSetup
    void aRunningCellKeepsItsWebSocket(String setup, @TempDir Path directory) throws Exception {
        try (Application application = new Application("Jupyter", setup, directory);
                Browser browser = Browser.start()) {
            application.start(SERVER);
            browser.open(application.url() + "/login");
            browser.run("password_input.value = 'sesame'; password_input.form.submit()");
            browser.await("location.pathname === '/'");
            browser.run(CLIENT);
            browser.await("output");
            application.reloadAndUpgrade();
            browser.run("return api('PUT', 'contents/note.txt', { type: 'file', format: 'text', content: 'saved' })");
            browser.await("output.endsWith('!')");
            assertThat(browser.run("return output").asString().replace(".", ""))
                    .isEqualTo("saved".repeat(100_000) + "!");
            assertThat(browser.run("return api('GET', 'contents/note.txt')")
                            .path("content")
                            .asString())
                    .isEqualTo("saved");
            // Jupyter sends Last-Modified, so Chromium may reuse that response without asking the server.
            browser.clearCache();
            assertThat(browser.run(
                                    "return fetch('/api/contents/note.txt', { credentials: 'omit' }).then(response => response.status)")
                            .asInt())
                    .isEqualTo(403);
        }
    }
}
