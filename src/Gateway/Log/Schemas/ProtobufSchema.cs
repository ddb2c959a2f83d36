using System.Buffers.Text;
using Baton.Core.Runtime.Text;
using Google.Protobuf.Reflection;
using Kind = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Type;
using Label = Google.Protobuf.Reflection.FieldDescriptorProto.Types.Label;
using Presence = Google.Protobuf.Reflection.FeatureSet.Types.FieldPresence;

namespace Baton.Gateway.Log.Schemas;

/// <summary>A message or an enum, by its full name with a leading dot.</summary>
internal sealed class ProtobufType(string name, Kind kind)
{
    public string Name => name;

    public Kind Kind => kind;

    public bool IsMapEntry { get; init; }

    /// <summary>A field has this type, but no file declares it.</summary>
    public bool IsMissing { get; init; }

    public Dictionary<int, ProtobufField> Fields { get; } = [];

    /// <summary>The enum, boolean and numeric fields whose zero is a value, although a producer does not send it.</summary>
    public List<int> ImplicitZeros { get; } = [];

    public Dictionary<int, string> Symbols { get; } = [];

    /// <summary>The messages that it declares, as Confluent's message indexes count them.</summary>
    public List<ProtobufType> Nested { get; } = [];
}

/// <summary>A field, with its type if that is a message or an enum, and the index of its <c>oneof</c>.</summary>
internal sealed record ProtobufField(string Name, Kind Kind, bool IsRepeated = false, ProtobufType? Type = null, int? Oneof = null);

/// <summary>
/// Links a registry's files. Google's linker needs every imported file and exact descriptors. Registries leave out the files that they
/// have built in, and their descriptors have relative names, unset kinds and textual maps.
/// </summary>
internal sealed class ProtobufSchema
{
    private const int MaxDeclarations = 20_000, MaxNameLength = 512, MaxScopes = 16;

    private static readonly Lazy<ProtobufSchema> BuiltIn = new(() => new ProtobufSchema(BuiltInProtos.Files(), null));

    private readonly Dictionary<string, ProtobufType> _types = new(StringComparer.Ordinal);
    private readonly List<Declaration> _unlinked = [];
    private readonly ProtobufSchema? _builtIn;
    private int _declarations;

    private ProtobufSchema(IEnumerable<FileDescriptorProto> files, ProtobufSchema? builtIn)
    {
        _builtIn = builtIn;
        File = files.Select(AddFile).ToList()[^1];
        _unlinked.ForEach(Link);
        _unlinked.Clear();
    }

    /// <summary>The last file, whose <see cref="ProtobufType.Nested"/> are its messages.</summary>
    public ProtobufType File { get; }

    /// <param name="sources">Each is a descriptor in base64, or the text of a <c>.proto</c> file.</param>
    public static ProtobufSchema Parse(IReadOnlyList<string> sources) => new(sources.Select(FileOf), BuiltIn.Value);

    /// <summary>The text of a <c>.proto</c> file has braces or semicolons, so it is never valid base64.</summary>
    public static bool IsDescriptor(string source) => Base64.IsValid(source);

    public ProtobufType? Find(string fullName) => _types.GetValueOrDefault(fullName) ?? _builtIn?.Find(fullName);

    private static FileDescriptorProto FileOf(string source) =>
        IsDescriptor(source) ? FileDescriptorProto.Parser.ParseFrom(Convert.FromBase64String(source)) : ProtoText.Parse(source);

    private static bool HasImplicitPresence(FileDescriptorProto file, FieldDescriptorProto field)
    {
        var features = field.Options?.Features is { HasFieldPresence: true } own ? own : file.Options?.Features;
        return field is { HasOneofIndex: false, Proto3Optional: false, HasExtendee: false, Label: not Label.Repeated }
            && (file.Syntax == "proto3" || features?.FieldPresence == Presence.Implicit);
    }

    private ProtobufType AddFile(FileDescriptorProto file)
    {
        var scope = new ProtobufType(file.Package.Length == 0 ? "" : $".{file.Package}", Kind.Message);
        Count(scope, file.Extension.Count);
        _unlinked.AddRange(file.Extension.Select(field => new Declaration(file, scope, field)));
        return AddMembers(file, scope, file.MessageType, file.EnumType);
    }

    private ProtobufType AddMembers(
        FileDescriptorProto file, ProtobufType scope, IEnumerable<DescriptorProto> messages, IEnumerable<EnumDescriptorProto> enums)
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
            Add(type, declared.Field.Count + declared.Extension.Count);
            scope.Nested.Add(AddMembers(file, type, declared.NestedType, declared.EnumType));
            _unlinked.AddRange(declared.Field.Concat(declared.Extension).Select(field => new Declaration(file, type, field)));
        }

        return scope;
    }

    private ProtobufType Add(ProtobufType type, int members)
    {
        Count(type, members);
        return _types[type.Name] = type;
    }

    private void Count(ProtobufType type, int members)
    {
        _declarations += 1 + members;
        if (_declarations > MaxDeclarations || type.Name.Length > MaxNameLength || type.Name.AsSpan().Count('.') > MaxScopes)
        {
            throw new InvalidDataException("it has too many declarations, or too long a name");
        }
    }

    private void Link(Declaration declaration)
    {
        var (file, scope, declared) = declaration;
        var field = declared.TypeName.StartsWith("map<", StringComparison.Ordinal)
            ? MapOf(scope.Name, declared)
            : FieldOf(scope.Name, declared.Name, declared.TypeName, declared.Type) with
            {
                IsRepeated = declared.Label == Label.Repeated,
                Oneof = declared.HasOneofIndex ? declared.OneofIndex : null,
            };
        if (declared.HasExtendee)
        {
            // All schemas share the built-in types, so their extensions, which are custom options, are ignored.
            var extended = _types.GetValueOrDefault(Resolve(scope.Name, declared.Extendee).Name);
            extended?.Fields.TryAdd(declared.Number, field with { Name = $"[{$"{scope.Name}.{field.Name}"[1..]}]" });
        }
        else if (scope.Fields.TryAdd(declared.Number, field)
            && field.Kind is not (Kind.Message or Kind.Group or Kind.String or Kind.Bytes) && HasImplicitPresence(file, declared))
        {
            scope.ImplicitZeros.Add(declared.Number);
        }
    }

    private ProtobufField FieldOf(string scope, string name, string typeName, Kind kind)
    {
        var type = typeName.Length == 0 ? null : Resolve(scope, typeName);
        return new ProtobufField(name, type?.Kind ?? kind, Type: type);
    }

    // Karapace describes a map as a single field of the type "map<string, Line>".
    private ProtobufField MapOf(string scope, FieldDescriptorProto declared)
    {
        if (declared.TypeName["map<".Length..].TrimEnd('>').Split(',', StringSplitOptions.TrimEntries) is not [var key, var value])
        {
            throw new InvalidDataException($"the type '{Names.Shown(declared.TypeName)}' is no map");
        }

        var entry = new ProtobufType(declared.TypeName, Kind.Message) { IsMapEntry = true };
        (entry.Fields[1], entry.Fields[2]) = (PartOf("key", key), PartOf("value", value));
        return new ProtobufField(declared.Name, Kind.Message, IsRepeated: true, entry);

        ProtobufField PartOf(string name, string type) =>
            type is [>= 'a' and <= 'z', ..] && Enum.TryParse<Kind>(type, ignoreCase: true, out var scalar)
                ? new ProtobufField(name, scalar)
                : FieldOf(scope, name, type, Kind.Message);
    }

    private ProtobufType Resolve(string scope, string typeName)
    {
        for (; !typeName.StartsWith('.') && scope.Length > 0; scope = scope[..scope.LastIndexOf('.')])
        {
            if (Find($"{scope}.{typeName}") is { } inScope)
            {
                return inScope;
            }
        }

        var name = $".{typeName.TrimStart('.')}";
        return Find(name) ?? new ProtobufType(name, Kind.Message) { IsMissing = true };
    }

    private sealed record Declaration(FileDescriptorProto File, ProtobufType Scope, FieldDescriptorProto Field);
}
