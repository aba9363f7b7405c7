// The Java classes that scripts of every context can name: what these modules export and has a `className` of its own.
//
// `java.lang.System`, `Thread`, `Runtime`, `Class` and reflection are not among them, and so do not exist for scripts.

import * as form from "../http/form.js";
import * as headers from "../http/headers.js";
import * as messages from "../http/messages.js";
import * as promise from "../http/promise.js";
import * as status from "../http/status.js";
import * as builders from "../jose/builders.js";
import * as claims from "../jose/claims.js";
import * as encryptedJwt from "../jose/encrypted_jwt.js";
import * as jwt from "../jose/jwt.js";
import * as keys from "../jose/keys.js";
import * as cipher from "./cipher.js";
import { register } from "./classes.js";
import * as collections from "./collections.js";
import * as exceptions from "./exceptions.js";
import * as identity from "./identity.js";
import * as interfaces from "./interfaces.js";
import * as jsonValue from "./json_value.js";
import * as lang from "./lang.js";
import * as net from "./net.js";
import * as numbers from "./numbers.js";
import * as oauth2 from "./oauth2.js";
import * as object from "./object.js";
import * as rhino from "./rhino.js";
import * as security from "./security.js";
import * as text from "./text.js";
import * as time from "./time.js";
import * as util from "./util.js";

/** The exports of the modules. */
const standard = [
  ...[cipher, collections, exceptions, interfaces, lang, net, numbers, object, security, text, time, util],
  ...[claims, form, headers, identity, jsonValue, jwt, keys, messages, oauth2, promise, rhino, status],
  ...[builders, encryptedJwt],
].flatMap(Object.values);

for (const exported of standard.flat()) {
  if (typeof exported === "function" && Object.hasOwn(exported, "className")) register(exported.className, exported);
}
