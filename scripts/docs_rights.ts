/* npm run docs -- rights: writes docs/reference/acls.md and apis.md from the table of APIs. */
import fs from 'node:fs';
import { apisDocument } from '../src/handlers/apis_document.ts';
import { rightsDocument } from '../src/handlers/authorization/rights_document.ts';
import { API_TABLE } from '../src/node/features/all_features.ts';

fs.writeFileSync('docs/reference/acls.md', rightsDocument(API_TABLE));
fs.writeFileSync('docs/reference/apis.md', apisDocument(API_TABLE));
