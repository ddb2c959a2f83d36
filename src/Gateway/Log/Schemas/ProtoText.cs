extern alias ProtobufNet;

using System.Text.RegularExpressions;
using Google.Protobuf.Reflection;
using Parsed = ProtobufNet::Google.Protobuf.Reflection;

namespace Baton.Gateway.Log.Schemas;

/// <summary>
/// Turns the text of a <c>.proto</c> file into a descriptor, with protobuf-net's parser. Google's library has none. Imports are not read,
/// and type names stay relative.
/// </summary>
internal static partial class ProtoText
{
    /// <summary>The parser recurses at each bracket without a limit, and compares each field with all before it.</summary>
    private const int MaxBrackets = 5_000, MaxAssignments = 10_000, StackBytes = 32 * 1024 * 1024;

    private const int MaxDepth = 32;

    /// <summary>The parser's error for <c>option map_entry = true</c>, which is how Confluent's serializer for Java writes a map.</summary>
    private const int ExplicitMapEntry = 24;

    /// <exception cref="InvalidDataException">The text is invalid or too large.</exception>
    public static FileDescriptorProto Parse(string text)
    {
        if (text.AsSpan().CountAny("{[<") > MaxBrackets || text.AsSpan().Count('=') > MaxAssignments)
        {
            throw new InvalidDataException("a .proto file has too many declarations");
        }

        // A stack overflow would end the process, so the parser gets a stack that is large enough for every bracket.
        var parsing = new Task<FileDescriptorProto>(() => FileOf(text));
        var thread = new Thread(() => parsing.RunSynchronously(TaskScheduler.Default), StackBytes) { IsBackground = true };
        thread.Start();
        thread.Join();
        return parsing.GetAwaiter().GetResult();
    }

    /// <summary>
    /// Decoding needs no ranges, and the parser rejects two forms: a list of extension ranges, and Karapace's reserved numbers and names
    /// in one statement.
    /// </summary>
    [GeneratedRegex(
        @"^[ \t]*(reserved|extensions) [0-9""][\w ,""]*;", RegexOptions.Multiline | RegexOptions.ExplicitCapture, Timeout.Infinite)]
    private static partial Regex Ranges();

    private static FileDescriptorProto FileOf(string text)
    {
        var set = new Parsed.FileDescriptorSet();
        using var reader = new StringReader(Ranges().Replace(text, ""));
        set.Add("schema.proto", source: reader);
        if (set.GetErrors().FirstOrDefault(error => error.IsError && error.ErrorNumber != ExplicitMapEntry) is { } first)
        {
            throw new InvalidDataException($"line {first.LineNumber} of a .proto file: {first.Message}");
        }

        var file = set.Files[0];
        return new FileDescriptorProto
        {
            Package = file.Package ?? "",
            Syntax = file.Syntax ?? "",
            MessageType = { file.MessageTypes.Select(message => MessageOf(message, depth: 1)) },
            EnumType = { file.EnumTypes.Select(EnumOf) },
            Extension = { file.Extensions.Select(FieldOf) },
        };
    }

    private static DescriptorProto MessageOf(Parsed.DescriptorProto message, int depth)
    {
        if (depth > MaxDepth)
        {
            throw new InvalidDataException($"a .proto file is nested more than {MaxDepth} deep");
        }

        // Confluent's message indexes count only the messages that the text declares. The parser adds one for each map.
        var nested = message.NestedTypes.OrderBy(type => type.Options?.MapEntry == true && IsImplied(type));
        return new DescriptorProto
        {
            Name = message.Name,
            Options = new MessageOptions { MapEntry = message.Options?.MapEntry == true },
            Field = { message.Fields.Select(FieldOf) },
            Extension = { message.Extensions.Select(FieldOf) },
            NestedType = { nested.Select(type => MessageOf(type, depth + 1)) },
            EnumType = { message.EnumTypes.Select(EnumOf) },
        };

        // Only for a map<,> does the parser know at once that the field's type is a message.
        bool IsImplied(Parsed.DescriptorProto entry) =>
            message.Fields.Exists(field => field.type == Parsed.FieldDescriptorProto.Type.TypeMessage && field.TypeName == entry.Name);
    }

    private static EnumDescriptorProto EnumOf(Parsed.EnumDescriptorProto declared) => new()
    {
        Name = declared.Name,
        Value = { declared.Values.Select(value => new EnumValueDescriptorProto { Name = value.Name, Number = value.Number }) },
    };

    private static FieldDescriptorProto FieldOf(Parsed.FieldDescriptorProto declared)
    {
        var field = new FieldDescriptorProto
        {
            Name = declared.Name,
            Number = declared.Number,
            Label = (FieldDescriptorProto.Types.Label)declared.label,
            Type = (FieldDescriptorProto.Types.Type)declared.type,
            TypeName = declared.TypeName ?? "",
            Proto3Optional = declared.Proto3Optional,
        };
        if (declared.ShouldSerializeOneofIndex())
        {
            field.OneofIndex = declared.OneofIndex;
        }

        if (declared.ShouldSerializeExtendee())
        {
            field.Extendee = declared.Extendee;
        }

        return field;
    }
}
