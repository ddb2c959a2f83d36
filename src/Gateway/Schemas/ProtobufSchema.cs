using System.Buffers.Text;
using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;

namespace Baton.Gateway.Schemas;

/// <summary>A message or an enum, by its full name with a leading dot.</summary>
internal sealed class ProtobufType(string name, Kind kind)
{
    public string Name => name;

    public Kind Kind => kind;

    public bool IsMapEntry { get; init; }

    public Dictionary<int, ProtobufField> Fields { get; } = [];

    public Dictionary<int, string> Symbols { get; } = [];

    /// <summary>The messages that it declares, as Confluent's message indexes count them.</summary>
    public List<ProtobufType> Nested { get; } = [];
}

/// <summary>A field, with its type if that is a message or an enum.</summary>
internal sealed record ProtobufField(string Name, Kind Kind, bool IsRepeated = false, ProtobufType? Type = null);

/// <summary>
/// Links a registry's serialized descriptors. Google's linker needs every imported file, and a registry leaves out those that it has built
/// in. Here a type of such a file has no known fields, so they are shown by their numbers.
/// </summary>
internal sealed class ProtobufSchema
{
    private const int MaxDeclarations = 20_000, MaxNameLength = 512, MaxScopes = 16;

    private static readonly FileDescriptor[] WellKnown =
    [
        AnyReflection.Descriptor, DurationReflection.Descriptor, FieldMaskReflection.Descriptor, StructReflection.Descriptor,
        TimestampReflection.Descriptor, WrappersReflection.Descriptor,
    ];

    private readonly Dictionary<string, ProtobufType> _types = new(StringComparer.Ordinal);
    private readonly List<(ProtobufType Owner, FieldDescriptorProto Field)> _fields = [];
    private int _declarations;

    /// <summary>Returns the last file, whose <see cref="ProtobufType.Nested"/> are its messages.</summary>
    public static ProtobufType Parse(IReadOnlyList<string> sources)
    {
        var schema = new ProtobufSchema();
        var files = WellKnown.Select(file => file.ToProto()).Concat(sources.Select(FileOf)).Select(schema.AddFile).ToList();
        foreach (var (owner, field) in schema._fields)
        {
            var type = field.TypeName.Length == 0 ? null : schema.Resolve(owner.Name, field);
            var isRepeated = field.Label == FieldDescriptorProto.Types.Label.Repeated;
            owner.Fields[field.Number] = new ProtobufField(field.Name, type?.Kind ?? field.Type, isRepeated, type);
        }

        return files[^1];
    }

    private static FileDescriptorProto FileOf(string source) => Base64.IsValid(source)
        ? FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(source))
        : throw new InvalidDataException("the registry does not support format=serialized");

    private ProtobufType AddFile(FileDescriptorProto file) =>
        AddMembers(new ProtobufType(file.Package.Length == 0 ? "" : $".{file.Package}", Kind.Message), file.MessageType, file.EnumType);

    private ProtobufType AddMembers(ProtobufType scope, IEnumerable<DescriptorProto> messages, IEnumerable<EnumDescriptorProto> enums)
    {
        foreach (var declared in enums)
        {
            var type = Add(new ProtobufType($"{scope.Name}.{declared.Name}", Kind.Enum), declared.Value.Count);
            foreach (var value in declared.Value)
            {
                type.Symbols.TryAdd(value.Number, value.Name);
            }
        }

        foreach (var declared in messages)
        {
            var type = new ProtobufType($"{scope.Name}.{declared.Name}", Kind.Message) { IsMapEntry = declared.Options?.MapEntry == true };
            scope.Nested.Add(AddMembers(Add(type, declared.Field.Count), declared.NestedType, declared.EnumType));
            _fields.AddRange(declared.Field.Select(field => (type, field)));
        }

        return scope;
    }

    private ProtobufType Add(ProtobufType type, int members)
    {
        _declarations += 1 + members;
        if (_declarations > MaxDeclarations || type.Name.Length > MaxNameLength || type.Name.AsSpan().Count('.') > MaxScopes)
        {
            throw new InvalidDataException("it has too many declarations, or too long a name");
        }

        return _types[type.Name] = type;
    }

    // A registry that has parsed a .proto file may leave names relative, and the field's kind unset.
    private ProtobufType Resolve(string scope, FieldDescriptorProto field)
    {
        for (; field.TypeName[0] != '.' && scope.Length > 0; scope = scope[..scope.LastIndexOf('.')])
        {
            if (_types.TryGetValue($"{scope}.{field.TypeName}", out var inScope))
            {
                return inScope;
            }
        }

        var name = $".{field.TypeName.TrimStart('.')}";
        return _types.GetValueOrDefault(name) ?? new ProtobufType(name, field.Type == Kind.Enum ? Kind.Enum : Kind.Message);
    }
}
