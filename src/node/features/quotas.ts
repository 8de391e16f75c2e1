import { serve } from '../../handlers/api_handler.ts';
import { handleDescribeClientQuotas } from '../../handlers/quotas/48_describe_client_quotas.ts';
import { handleAlterClientQuotas } from '../../handlers/quotas/49_alter_client_quotas.ts';
import { ClientQuotas } from '../../handlers/quotas/client_quotas.ts';
import { DescribeClientQuotas } from '../../messages/48_describe_client_quotas.ts';
import { AlterClientQuotas } from '../../messages/49_alter_client_quotas.ts';
import { FORWARDED } from './api_options.ts';
import type { Feature } from './feature.ts';

/** Quotas of clients. */
export const QUOTAS: Feature<'quotas'> = {
  start: ({ node, ports: { clock } }, { metadata }) => ({
    services: {
      quotas: new ClientQuotas({
        clock,
        image: () => metadata.image.clientQuotas,
        windows: () => node.current,
      }),
    },
  }),
  apis: [
    serve(DescribeClientQuotas, '0-1', handleDescribeClientQuotas, {
      rights: [{ right: 'DESCRIBE_CONFIGS Cluster' }],
    }),
    serve(AlterClientQuotas, '0-1', handleAlterClientQuotas, {
      rights: [{ right: 'ALTER_CONFIGS Cluster' }],
      ...FORWARDED,
    }),
  ],
};
