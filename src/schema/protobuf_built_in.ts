/* The .proto files that serializers import without registering them. */

import protobuf from 'protobufjs';
import api from 'protobufjs/google/protobuf/api.json' with { type: 'json' };
import descriptor from 'protobufjs/google/protobuf/descriptor.json' with { type: 'json' };
import sourceContext from 'protobufjs/google/protobuf/source_context.json' with { type: 'json' };
import type from 'protobufjs/google/protobuf/type.json' with { type: 'json' };

/** Files that the library ships beside those of `protobuf.common`. Custom options extend descriptor.proto. */
const SHIPPED = new Map<string, unknown>([
  ['google/protobuf/api.proto', api],
  ['google/protobuf/descriptor.proto', descriptor],
  ['google/protobuf/source_context.proto', sourceContext],
  ['google/protobuf/type.proto', type],
]);

/** Declares a message whose fields are numbered from 1. */
const message = (name: string, fields: string) =>
  `message ${name} { ${fields
    .split(', ')
    .map((field, index) => `${field} = ${index + 1};`)
    .join(' ')} }`;

/** Declares an enum whose values are numbered from 0. */
const enumeration = (name: string, values: string) =>
  `enum ${name} { ${values
    .split(' ')
    .map((value, index) => `${value} = ${index};`)
    .join(' ')} }`;

const metaOption = (owner: string) =>
  `extend google.protobuf.${owner}Options { Meta ${owner.replace('mV', 'm_V').toLowerCase()}_meta = 1088; }`;

const DECIMAL = message('Decimal', 'bytes value, uint32 precision, int32 scale');

/** The package of each file is its folder, in the singular. */
const DECLARED = new Map(
  Object.entries({
    'confluent/meta.proto': `import "google/protobuf/descriptor.proto";
    message Meta { string doc = 1; map<string, string> params = 2; repeated string tags = 3; repeated Rule rules = 4; }
    ${message('Rule', 'string name, string doc, string expr, string sql')}
    ${['File', 'Message', 'Field', 'Enum', 'EnumValue'].map(metaOption).join(' ')}`,
    'confluent/type/decimal.proto': DECIMAL,
    'confluent/types/decimal.proto': DECIMAL,
    'confluent/type/variant.proto': message('Variant', 'bytes metadata, bytes value'),
    'google/type/calendar_period.proto': enumeration(
      'CalendarPeriod',
      'CALENDAR_PERIOD_UNSPECIFIED DAY WEEK FORTNIGHT MONTH QUARTER HALF YEAR',
    ),
    'google/type/color.proto': `import "google/protobuf/wrappers.proto";
    ${message('Color', 'float red, float green, float blue, google.protobuf.FloatValue alpha')}`,
    'google/type/date.proto': message('Date', 'int32 year, int32 month, int32 day'),
    'google/type/datetime.proto': `import "google/protobuf/duration.proto";
    message DateTime {
      int32 year = 1; int32 month = 2; int32 day = 3;
      int32 hours = 4; int32 minutes = 5; int32 seconds = 6; int32 nanos = 7;
      oneof time_offset { google.protobuf.Duration utc_offset = 8; TimeZone time_zone = 9; }
    }
    ${message('TimeZone', 'string id, string version')}`,
    'google/type/dayofweek.proto': enumeration(
      'DayOfWeek',
      'DAY_OF_WEEK_UNSPECIFIED MONDAY TUESDAY WEDNESDAY THURSDAY FRIDAY SATURDAY SUNDAY',
    ),
    'google/type/decimal.proto': message('Decimal', 'string value'),
    'google/type/expr.proto': message(
      'Expr',
      'string expression, string title, string description, string location',
    ),
    'google/type/fraction.proto': message('Fraction', 'int64 numerator, int64 denominator'),
    'google/type/interval.proto': `import "google/protobuf/timestamp.proto";
    ${message('Interval', 'google.protobuf.Timestamp start_time, google.protobuf.Timestamp end_time')}`,
    'google/type/latlng.proto': message('LatLng', 'double latitude, double longitude'),
    'google/type/localized_text.proto': message('LocalizedText', 'string text, string language_code'),
    'google/type/money.proto': message('Money', 'string currency_code, int64 units, int32 nanos'),
    'google/type/month.proto': enumeration(
      'Month',
      'MONTH_UNSPECIFIED JANUARY FEBRUARY MARCH APRIL MAY JUNE JULY AUGUST SEPTEMBER OCTOBER NOVEMBER DECEMBER',
    ),
    'google/type/phone_number.proto': `message PhoneNumber {
      ${message('ShortCode', 'string region_code, string number')}
      oneof kind { string e164_number = 1; ShortCode short_code = 2; }
      string extension = 3;
    }`,
    'google/type/postal_address.proto': message(
      'PostalAddress',
      'int32 revision, string region_code, string language_code, string postal_code, string sorting_code, ' +
        'string administrative_area, string locality, string sublocality, repeated string address_lines, ' +
        'repeated string recipients, string organization',
    ),
    'google/type/quaternion.proto': message('Quaternion', 'double x, double y, double z, double w'),
    'google/type/timeofday.proto': message(
      'TimeOfDay',
      'int32 hours, int32 minutes, int32 seconds, int32 nanos',
    ),
  }),
);

export function isBuiltIn(file: string): boolean {
  return DECLARED.has(file) || shipped(file) !== null;
}

function shipped(file: string): protobuf.INamespace | null {
  return (SHIPPED.get(file) as protobuf.INamespace | undefined) ?? protobuf.common.get(file);
}

/** Adds those of the files that are built in, with what they import. */
export function addBuiltIn(root: protobuf.Root, files: readonly string[]): void {
  const wanted = new Set(files);
  for (const file of wanted) {
    if (file === 'google/protobuf/api.proto') wanted.add('google/protobuf/type.proto');
    addShipped(root, file);
    const declared = DECLARED.get(file);
    if (declared === undefined) continue;
    const name = file
      .split('/')
      .slice(0, -1)
      .join('.')
      .replace(/\.types$/, '.type');
    // Some serializers register these files themselves.
    if (root.lookup(`.${name}.${/\b(?:message|enum) (\w+)/.exec(declared)![1]}`) !== null) continue;
    const text = `syntax = "proto3"; package ${name}; ${declared}`;
    for (const imported of protobuf.parse(text, root, { keepCase: true }).imports ?? []) wanted.add(imported);
  }
}

/** Some of the library's files repeat the types that they import. */
function addShipped(root: protobuf.Root, file: string): void {
  const google = shipped(file)?.nested?.['google'] as protobuf.INamespace | undefined;
  const types = (google?.nested?.['protobuf'] as protobuf.INamespace | undefined)?.nested ?? {};
  for (const [name, declaration] of Object.entries(types)) {
    const namespace = root.define('google.protobuf');
    if (namespace.get(name) === null) namespace.addJSON({ [name]: declaration });
  }
}
