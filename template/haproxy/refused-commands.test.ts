import { expect, test } from "vitest";
import { RuntimeCertificates } from "./certificate-list.ts";
import { parseCounters } from "./counters.ts";
import { RuntimeMap } from "./map.ts";

const refuse = async () => "Permission denied";
const refusal = { code: "HAPROXY_REFUSED" };

test("a refused command counts neither as done nor as an empty list", async () => {
	const map = new RuntimeMap("routes.map", refuse);
	await expect(map.read()).rejects.toMatchObject(refusal);
	await expect(map.set("a", "b")).rejects.toMatchObject(refusal);
	await expect(new RuntimeCertificates("list", refuse).read()).rejects.toMatchObject(refusal);
	expect(() => parseCounters("Permission denied")).toThrow(expect.objectContaining(refusal));
});
