package io.millrace.proxy.control.report;

import com.fasterxml.jackson.annotation.JsonPropertyDescription;
import org.jspecify.annotations.NullMarked;
import org.jspecify.annotations.Nullable;

/** How the active configuration relates to the file and to the previous one. */
@NullMarked
public record ReloadStatus(
        @JsonPropertyDescription("Hash of the active configuration's text")
        String sha256,

        @JsonPropertyDescription("Whether the file holds another text, or cannot be read")
        boolean fileDiffers,

        @JsonPropertyDescription("Whether the last reload failed, and the edit that it refused was not undone since")
        boolean refused,

        @JsonPropertyDescription("Hash of the text that a rollback returns to; missing if there is none") @Nullable
        String previousSha256,

        @JsonPropertyDescription("How and why the last change was undone; missing if it was not") @Nullable
        String undone,

        @JsonPropertyDescription("The guard of the last change; missing if it had none") @Nullable
        GuardReport guard,

        @JsonPropertyDescription("The last reload of the cluster; missing if there was none within a day") @Nullable
        RolloutReport cluster) {

    public ReloadStatus with(@Nullable RolloutReport rollout) {
        return new ReloadStatus(sha256, fileDiffers, refused, previousSha256, undone, guard, rollout);
    }
}
