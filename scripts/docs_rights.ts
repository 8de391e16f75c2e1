/* npm run docs:rights: writes docs/rights.md from the table of APIs. */
import fs from 'node:fs';
import { rightsDocument } from '../src/handlers/authorization/rights_document.ts';
import { API_TABLE } from '../src/node/features/all_features.ts';

fs.writeFileSync('docs/rights.md', rightsDocument(API_TABLE));
