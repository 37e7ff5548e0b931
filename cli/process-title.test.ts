import { expect, it } from "vitest";
import { titleWithoutSecrets } from "./process-title.ts";

it.each([
	["disco kv get -token=abc a", "disco kv get -token=<hidden> a"],
	["disco kv get -token abc a", "disco kv get -token <hidden> a"],
	["disco migrate -from-token abc -run", "disco migrate -from-token <hidden> -run"],
	["disco acl token create --secret abc", "disco acl token create --secret <hidden>"],
	["disco agent -dev -encrypt abc", "disco agent -dev -encrypt <hidden>"],
	["disco acl set-agent-token -http-addr=:1 agent abc", "disco acl set-agent-token -http-addr=:1 agent <hidden>"],
	["disco acl set-agent-token agent abc -http-addr=:1", "disco acl set-agent-token agent <hidden> <hidden>"],
	["disco cluster join disco-join-1-abc", "disco cluster join disco-join-1-<hidden>"],
	["disco edge set A=secret B= C", "disco edge set A=<hidden> B= C"],
	["disco acl set-agent-token agent @file", undefined],
	["disco kv get -token-file=f token", undefined],
	["disco kv put a token", undefined],
])("%s", (line, expected) => {
	expect(titleWithoutSecrets(line.split(" "))).toBe(expected);
});
