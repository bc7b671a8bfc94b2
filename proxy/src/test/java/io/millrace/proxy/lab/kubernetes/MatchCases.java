package io.millrace.proxy.lab.kubernetes;

import static io.millrace.proxy.lab.kubernetes.Scenario.serves;

import io.millrace.proxy.lab.kubernetes.Scenario.Case;
import java.util.Map;

/**
 * The cases about the matches of HTTPRoutes. Precedence goes to an exact path, the longest prefix, a method, the most
 * headers, the most query parameters, and then the first rule.
 */
final class MatchCases {
    private MatchCases() {}

    static void addTo(Map<String, Case> cases) {
        cases.put("HTTPRouteExactPathMatching", serves("""
                /one -> infra-backend-v1
                /two?a=b -> infra-backend-v2
                / -> 404
                /one/ -> 404
                /one/more -> 404
                /ONE -> 404
                """));
        cases.put("HTTPRoutePathMatchOrder", serves("""
                /match -> infra-backend-v1
                /match/exact -> infra-backend-v2
                /match/exact/one -> infra-backend-v3
                /match/ -> infra-backend-v3
                /match/exact/two -> infra-backend-v3
                /match/prefix -> infra-backend-v1
                /match/prefix/ones -> infra-backend-v1
                /match/prefix/one -> infra-backend-v2
                /match/prefix/one/a -> infra-backend-v2
                /matches -> 404
                """));
        cases.put("HTTPRouteMatching", serves("""
                / -> infra-backend-v1
                / version:one -> infra-backend-v1
                / version:two -> infra-backend-v2
                /v2 -> infra-backend-v2
                /v2/ -> infra-backend-v2
                /v2/a version:one -> infra-backend-v2
                /v20 -> infra-backend-v1
                /a/v2 -> infra-backend-v1
                """));
        cases.put("HTTPRouteMatchingAcrossRoutes", serves("""
                example.com/ -> infra-backend-v1
                example.com/v2/a -> infra-backend-v2
                example.com/ version:two -> infra-backend-v2
                example.com/v2 version:one -> infra-backend-v2
                example.net/v2 -> infra-backend-v1
                example.net/ version:two -> infra-backend-v1
                example.org/ -> 404
                """));
        cases.put("HTTPRouteHeaderMatching", serves("""
                / version:one -> infra-backend-v1
                / VERSION:two -> infra-backend-v2
                / version:two color:orange -> infra-backend-v1
                / version:two color:blue -> infra-backend-v2
                / color:blue -> infra-backend-v1
                / color:green -> infra-backend-v1
                / color:red -> infra-backend-v2
                / color:yellow -> infra-backend-v2
                / color:orange -> 404
                / version:ONE -> 404
                / -> 404
                """));
        cases.put("HTTPRouteMethodMatching", serves("""
                POST / -> infra-backend-v1
                GET / -> infra-backend-v2
                HEAD / -> 404
                GET /path1 -> infra-backend-v1
                PUT / version:one -> infra-backend-v2
                PUT / -> 404
                POST /path2 version:two -> infra-backend-v3
                PATCH /path3 -> infra-backend-v1
                DELETE /path4 version:three -> infra-backend-v1
                DELETE /path4 -> 404
                PATCH /path5 -> infra-backend-v1
                PATCH / version:four -> infra-backend-v2
                DELETE / version:four -> infra-backend-v3
                """));
        cases.put("HTTPRouteQueryParamMatching", serves("""
                /?animal=whale -> infra-backend-v1
                /?a=b&animal=dolphin -> infra-backend-v2
                /?color=blue&animal=dolphin -> infra-backend-v3
                /?ANIMAL=Whale -> infra-backend-v3
                /?animal=Whale -> 404
                /?animal=whales -> 404
                /?color=blue -> 404
                /?animal=whale version:one -> infra-backend-v2
                /path1?animal=whale version:one -> infra-backend-v1
                /path2?animal=whale version:two -> infra-backend-v3
                /path3?animal=shark -> infra-backend-v1
                /path4?animal=kraken version:three -> infra-backend-v1
                /path4?animal=kraken -> 404
                /path5?animal=hydra -> infra-backend-v1
                /?animal=hydra version:four -> infra-backend-v3
                """));
        cases.put("HTTPRouteNamedRule", serves("/named -> infra-backend-v1\n/unnamed -> infra-backend-v2"));
    }
}
