import { array, bool, int32, string } from '../protocol/schema.ts';
import { OwnTag } from './own_tags.ts';

/* Odradek's own fields of DescribeCluster, which carry health between nodes and to `odradek cluster health`. */

/** In a request, the sender's report about itself. In the response, all reports that the controller has. */
export const HEALTH_REPORTS = array(
  '0+',
  {
    nodeId: int32('0+'),
    ageMs: int32('0+'),
    isLeader: bool('0+'),
    conditions: array('0+', {
      name: string('0+'),
      isRed: bool('0+'),
      text: string('0+'),
      command: string('0+'),
    }),
  },
  { tag: OwnTag.healthReports },
);

/** The reasons of the broker's `/api/v1/health`, if the request asks for them. */
export const HEALTH_REASONS = array(
  '0+',
  { status: string('0+'), what: string('0+'), text: string('0+'), subjects: array('0+', 'string') },
  { tag: OwnTag.health },
);
