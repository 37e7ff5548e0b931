import { describe, expect, test } from "vitest";
import { parseContainer } from "../docker/container.ts";
import { inspectResponse } from "../testing/containers.ts";
import { plainMapping } from "../testing/mapping.ts";
import { servicesFromContainer } from "./services-from-container.ts";

function service(environment: Readonly<Record<string, string>>, compat = false) {
	const draft = inspectResponse({ published: { "80/tcp": ["0.0.0.0:8001"] }, environment });
	const spelling = { ...plainMapping.spelling, portSets: !compat };
	const { services } = servicesFromContainer(parseContainer(draft), undefined, "", {
		...plainMapping,
		compat,
		spelling,
	});
	return services[0];
}

describe("values as docker run --env-file passes them", () => {
	const intended = service({
		SERVICE_NAME: "shop",
		SERVICE_ID: "one",
		SERVICE_TAGS: "a,b",
		SERVICE_CHECK_HTTP: "/health",
		SERVICE_REGION: "eu",
	});

	test.each([
		["a file saved on Windows", (text: string) => `${text}\r`],
		["double quotes", (text: string) => `"${text}"`],
		["single quotes", (text: string) => `'${text}'`],
		["blanks", (text: string) => ` ${text} `],
		["quotes and a carriage return", (text: string) => `"${text}"\r`],
	])("%s", (_, written) => {
		const tags = written("a, b");
		const environment = { SERVICE_NAME: written("shop"), SERVICE_ID: written("one"), SERVICE_TAGS: tags };
		const check = { SERVICE_CHECK_HTTP: written("/health"), SERVICE_REGION: "eu\r" };
		expect(service({ ...environment, ...check })).toEqual(intended);
	});

	test("Meta keeps quotes, also in commands; with -compat it keeps everything", () => {
		expect(service({ SERVICE_VERSION: ' "x" ' })?.meta).toEqual({ version: ' "x" ' });
		const command = '"/my checks/one" "a b"';
		expect(service({ SERVICE_CHECK_SCRIPT: `${command}\r` })?.check?.ScriptArgs).toEqual(["/bin/sh", "-c", command]);
		expect(service({ SERVICE_NAME: '"shop"\r', SERVICE_TAGS: "a, b" }, true)).toMatchObject({
			name: '"shop"\r',
			tags: [" b", "a"],
		});
	});
});
