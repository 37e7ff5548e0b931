/**
 * Pure functions from Node's crypto module, wrapped so that the deterministic core, which must not import Node's
 * modules, can use them.
 */
export { openAesGcm, type SealOptions, sealAesGcm } from "./aes-gcm.ts";
export { isKeyReference, keyReference } from "./key-reference.ts";
