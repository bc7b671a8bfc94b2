package io.millrace.proxy.feature.otlp;

import io.opentelemetry.exporter.internal.FailedExportException.HttpExportException;
import io.opentelemetry.sdk.common.CompletableResultCode;
import io.opentelemetry.sdk.common.export.HttpResponse;
import org.jspecify.annotations.NullMarked;

/** Why an export failed, for the log. Response bodies and exception messages are left out: they may quote a secret. */
@NullMarked
final class ExportFailure {

    private ExportFailure() {}

    static String describe(CompletableResultCode result) {
        Throwable failure = result.getFailureThrowable();
        if (failure instanceof HttpExportException export) {
            HttpResponse response = export.getResponse();
            if (response != null) {
                return "status " + response.getStatusCode();
            }
            failure = export.getCause();
        }
        if (failure == null) {
            return result.isDone() ? "unknown error" : "timed out";
        }
        return failure.getClass().getSimpleName();
    }
}
