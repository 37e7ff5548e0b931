import { describe } from "vitest";
import { testSecretKeys } from "./secret-keys.ts";

describe("secret keys", () => testSecretKeys({ rotatesKeys: false }));
