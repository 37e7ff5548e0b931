import { expect, test } from "vitest";
import { encodeNginxProxyMeta, parseNginxProxyMeta } from "./nginx-proxy-meta.ts";

test.each([true, false])("marks pass through Meta (%s)", (isSet) => {
	const marks = { pathHash: "0a1b", ignoresCertificates: isSet, ignoresClientCas: !isSet, hasDefaultHsts: isSet };
	expect(parseNginxProxyMeta(encodeNginxProxyMeta(marks))).toEqual(marks);
	expect(parseNginxProxyMeta({ translated_from: "French" })).toBeUndefined();
});
