import { expect, test } from "vitest";
import { FakeClock } from "../../lib/env/testing/fake-clock.ts";
import { parseExactJson } from "../../lib/secrets/exact-json.ts";
import type { Secret } from "../../lib/secrets/request.ts";
import { LeaseDeadline } from "../rolling/lease-deadline.ts";
import { buildVariables } from "../variables/environment.ts";
import { parseSecret } from "../variables/source.ts";

function variables(block: Parameters<typeof parseSecret>[0], json: string, skipsNonStrings = false) {
	const secret = { Data: parseExactJson(json) } as Secret;
	const response = { kind: "secret", source: parseSecret(block, { STAGE: "prod" }), secret, version: "" } as const;
	return Object.fromEntries(buildVariables([response], { sanitize: false, upcase: false, skipsNonStrings }));
}

test("values that are not strings become their JSON text, except with -compat", () => {
	const json = '{"text":"t","id":123456789012345678,"on":true,"list":[1.0],"nothing":null}';
	const block = { path: "kv/a", no_prefix: true };
	expect(variables(block, json)).toEqual({ text: "t", id: "123456789012345678", on: "true", list: "[1.0]" });
	expect(variables(block, json, true)).toEqual({ text: "t" });
});

test("key blocks select and rename before the path is added, unless the block has a format", () => {
	const json = '{"data":{"a":"1","b":"2","c":"3"},"metadata":{"version":1}}';
	const key = [{ name: "a", format: "x{{ key }}" }, { name: "a", format: "y" }, { name: "b" }];
	expect(variables({ path: 'kv/{{ env "STAGE" }}', key }, json)).toEqual({
		kv_prod_xa: "1",
		kv_prod_y: "1",
		kv_prod_b: "2",
	});
	expect(variables({ path: "kv/p", key, format: "f{{ key }}" }, json)).toEqual({
		fkv_p_a: "1",
		fkv_p_b: "2",
		fkv_p_c: "3",
	});
});

test("a restart is due after half of the time that the first of the old secrets has left", () => {
	const clock = new FakeClock();
	const deadline = new LeaseDeadline(clock, () => {});
	deadline.recordExpiry(10_000);
	deadline.recordExpiry(60_000);
	clock.advance(4_999);
	expect(deadline.signal.aborted).toBe(false);
	clock.advance(1);
	expect(deadline.signal.aborted).toBe(true);
	deadline.clear();
	expect(deadline.signal.aborted).toBe(false);
});
