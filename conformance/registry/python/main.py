"""The program of Confluent's client for Python. ../cases.ts describes the argument and the output."""

import base64
import json
import sys
import tempfile
from importlib import import_module, resources
from pathlib import Path

from confluent_kafka.schema_registry import Schema, SchemaReference, SchemaRegistryClient, header_schema_id_serializer
from confluent_kafka.schema_registry.avro import AvroDeserializer, AvroSerializer
from confluent_kafka.schema_registry.json_schema import JSONDeserializer, JSONSerializer
from confluent_kafka.schema_registry.protobuf import ProtobufDeserializer, ProtobufSerializer
from confluent_kafka.serialization import MessageField, SerializationContext
from google.protobuf import descriptor_pb2, json_format
from grpc_tools import protoc

task = json.loads(sys.argv[1])
order, prefix = task["order"], task["prefix"]
schemas = Path(__file__).parent.parent / "schemas"
generated = tempfile.TemporaryDirectory()
sys.path.append(generated.name)
descriptors = Path(generated.name) / "descriptors"
includes = [f"-I{schemas}", f"-I{resources.files('grpc_tools') / '_proto'}"]
outputs = [f"--python_out={generated.name}", f"--descriptor_set_out={descriptors}"]
assert protoc.main(["protoc", *includes, *outputs, "customer.proto", "order.proto", "rich.proto"]) == 0
Order = import_module("order_pb2").Order


def client():
    return SchemaRegistryClient({"url": task["url"]})


def context(topic):
    return SerializationContext(topic, MessageField.VALUE, [])


def with_reference(kind, extension, name):
    subject = f"{prefix}-{extension}-customer"
    client().register_schema(subject, Schema((schemas / f"customer.{extension}").read_text(), kind))
    return Schema((schemas / f"order.{extension}").read_text(), kind, [SchemaReference(name, subject, 1)])


def serdes(name, conf):
    if name == "avro":
        schema = with_reference("AVRO", "avsc", "shop.Customer")
        return AvroSerializer(client(), schema, conf=conf), AvroDeserializer(client()), order
    if name == "json":
        schema = with_reference("JSON", "json", "customer.json")
        return JSONSerializer(schema, client(), conf=conf), JSONDeserializer(None, None, client()), order
    message = json_format.ParseDict(order, Order())
    shared = client()
    return ProtobufSerializer(Order, shared, conf), ProtobufDeserializer(Order, {}, shared), message


def check_descriptors():
    """The registry makes the descriptor that protoc makes, from the text and from that descriptor."""
    import_module("rich_pb2")
    expected = descriptor_pb2.FileDescriptorSet.FromString(descriptors.read_bytes()).file[-1]
    sources = [(schemas / "rich.proto").read_text(), base64.b64encode(expected.SerializeToString()).decode()]
    for number, source in enumerate(sources):
        schema_id = client().register_schema(f"{prefix}-rich-{number}", Schema(source, "PROTOBUF"))
        text = client().get_schema(schema_id, fmt="serialized").schema_str
        found = descriptor_pb2.FileDescriptorProto.FromString(base64.b64decode(text))
        found.name = expected.name
        assert str(found) == str(expected), f"{found}\ndiffers from\n{expected}"


written = {}
for name, foreign in task["records"].items():
    topic = f"{prefix}-{name}"
    serialize, deserialize, value = serdes(name, {})
    data = serialize(value, context(topic))
    assert deserialize(data, context(topic)) == value
    assert deserialize(bytes.fromhex(foreign), context(f"own-{name}")) == value
    written[name] = data.hex()
    # This one looks its schema up, and puts the GUID into a header.
    conf = {"auto.register.schemas": False, "schema.id.serializer": header_schema_id_serializer}
    serialize, deserialize, value = serdes(name, conf)
    with_header = context(topic)
    assert deserialize(serialize(value, with_header), with_header) == value
    assert client().get_versions(f"{topic}-value") == [1]
check_descriptors()
print(json.dumps(written))
