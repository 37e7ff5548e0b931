import { describe, expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { servicesFromContainer } from "./services-from-container.ts";

const noes = ["false", "False", "FALSE", "no", "No", "off", "OFF", "0", " false "];

function mapped(environment: Readonly<Record<string, string>>, options: object = {}) {
	const draft = inspectResponse({ published: { "80/tcp": ["0.0.0.0:8001"] }, environment, health: "healthy" });
	return servicesFromContainer(parseContainer(draft), undefined, "", { ...plainMapping, ...options });
}

describe.each(noes)('"%s" means no', (no) => {
	const plain = mapped({});

	test.each([
		"SERVICE_IGNORE",
		"SERVICE_80_IGNORE",
		"SERVICE_ENABLE_TAG_OVERRIDE",
		"SERVICE_CHECK_TCP",
		"SERVICE_CHECK_GRPC",
		"SERVICE_CHECK_HTTP",
		"SERVICE_CHECK_HTTPS",
		"SERVICE_CHECK_TTL",
	])("%s: as without it", (key) => {
		expect(mapped({ [key]: no })).toEqual(plain);
	});

	test("if one check is off, the next one is used", () => {
		const { services } = mapped({ SERVICE_CHECK_HTTP: no, SERVICE_CHECK_TCP: "true" });
		expect(services[0]?.check).toEqual({ TCP: "192.0.2.1:8001", Interval: "10s" });
	});

	test("TLS of checks", () => {
		const tls = { SERVICE_CHECK_GRPC_USE_TLS: no, SERVICE_CHECK_TLS_SKIP_VERIFY: no };
		expect(mapped({ SERVICE_CHECK_GRPC: "1", ...tls }).services[0]?.check).toEqual({
			GRPC: "192.0.2.1:8001",
			Interval: "10s",
		});
		expect(mapped({ SERVICE_CHECK_HTTPS: "/", ...tls }).services[0]?.check).not.toHaveProperty("TLSSkipVerify");
	});

	test("SERVICE_DRAIN, SERVICE_CHECK_DOCKER and SERVICE_REGISTER", () => {
		expect(mapped({ SERVICE_DRAIN: no }).services[0]?.drainMs).toBe(0);
		expect(mapped({ SERVICE_CHECK_DOCKER: no }).services[0]).not.toHaveProperty("health");
		expect(mapped({ SERVICE_REGISTER: no }).services).toEqual([]);
	});
});

test("anything else means yes", () => {
	expect(mapped({ SERVICE_IGNORE: "1" }).services).toEqual([]);
	const check = { SERVICE_CHECK_GRPC: "1", SERVICE_CHECK_GRPC_USE_TLS: "true", SERVICE_CHECK_TLS_SKIP_VERIFY: "True" };
	expect(mapped(check).services[0]?.check).toMatchObject({ GRPCUseTLS: true, TLSSkipVerify: true });
	const https = { SERVICE_CHECK_HTTPS: "/", SERVICE_CHECK_TLS_SKIP_VERIFY: "yes" };
	expect(mapped(https).services[0]?.check).toMatchObject({ TLSSkipVerify: true });
});

describe("why a container is skipped", () => {
	test.each([
		[{ SERVICE_IGNORE: "yes" }, {}, "SERVICE_IGNORE is yes"],
		[{ SERVICE_REGISTER: "off" }, {}, "SERVICE_REGISTER is off"],
		[{}, { explicit: true }, "-explicit is set, and it has no SERVICE_NAME"],
		[{}, { exclude: [{ subject: "name", label: "", value: /^web$/ }] }, "-only or -exclude does not select it"],
	])("%j %j", (environment, options, reason) => {
		expect(mapped(environment, options).skipped).toBe(`container web is skipped: ${reason}`);
	});

	test("without ports, and with ports that are not published", () => {
		const reason = (draft: object) =>
			servicesFromContainer(parseContainer(inspectResponse(draft)), undefined, "", plainMapping).skipped;
		expect(reason({})).toContain("it exposes no port");
		expect(reason({ exposed: ["80/tcp", "53/udp"] })).toContain("it publishes none of its ports (53/udp, 80/tcp)");
	});
});

test("unusual names lose only characters that URLs cannot contain", () => {
	const { services, warnings } = mapped({ SERVICE_NAME: "数据 库\n1", SERVICE_ID: "a\u200bb/ü ?#%" });
	expect(services[0]).toMatchObject({ name: "数据 库-1", id: "a-b/ü ?#%" });
	expect(warnings).toHaveLength(2);
	expect(mapped({ SERVICE_NAME: "数据 库" }).warnings).toEqual([]);
});
