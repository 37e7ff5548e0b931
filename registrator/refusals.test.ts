import { expect, test } from "vitest";
import { createConsulKvBackend } from "./backends/consulkv.ts";
import { serviceMeta } from "./mapping/meta.ts";
import { tagsTemplate } from "./mapping/tags/template.ts";

test("a key that the agent has not written does not count as registered", async () => {
	const backend = createConsulKvBackend({ kv: { put: async () => false } } as never, "services");
	const service = { id: "a", name: "a", ip: "10.0.0.1", address: "10.0.0.1", port: 80 } as never;
	await expect(backend.register(service)).rejects.toMatchObject({ code: "KV_REFUSED" });
});

test.each(["k".repeat(129), "consul-version"])(
	"the key %#, for which the agent would reject the service, is left out",
	(key) => {
		expect(serviceMeta({ values: new Map([[key, "a"]]) } as never, false).meta).toEqual({});
	},
);

test("a template for tags fetches a limited number of URLs", async () => {
	const calls = Array.from({ length: 9 }, (_, at) => `{{ httpGet "${at}" }}`).join("");
	await expect(tagsTemplate(calls, async () => new Uint8Array()).render({})).rejects.toMatchObject({
		code: "TAGS_DOCUMENTS_MAX",
	});
});
