using Google.Protobuf.Reflection;
using Google.Protobuf.WellKnownTypes;
using Google.Type;

namespace Baton.Gateway.Log.Schemas;

/// <summary>The files that a schema may import without a reference, since Confluent's registry and Karapace have them built in.</summary>
internal static class BuiltInProtos
{
    private const string Confluent = """
        syntax = "proto3";
        package confluent.type;
        message Decimal { bytes value = 1; uint32 precision = 2; int32 scale = 3; }
        message Variant { bytes metadata = 1; bytes value = 2; }
        """;

    public static IEnumerable<FileDescriptorProto> Files()
    {
        FileDescriptor[] google =
        [
            AnyReflection.Descriptor, ApiReflection.Descriptor, DescriptorReflection.Descriptor, DurationReflection.Descriptor,
            EmptyReflection.Descriptor, FieldMaskReflection.Descriptor, SourceContextReflection.Descriptor, StructReflection.Descriptor,
            TimestampReflection.Descriptor, TypeReflection.Descriptor, WrappersReflection.Descriptor,
            CalendarPeriodReflection.Descriptor, ColorReflection.Descriptor, DateReflection.Descriptor, DatetimeReflection.Descriptor,
            DayofweekReflection.Descriptor, DecimalReflection.Descriptor, ExprReflection.Descriptor, FractionReflection.Descriptor,
            IntervalReflection.Descriptor, LatlngReflection.Descriptor, LocalizedTextReflection.Descriptor, MoneyReflection.Descriptor,
            MonthReflection.Descriptor, PhoneNumberReflection.Descriptor, PostalAddressReflection.Descriptor,
            QuaternionReflection.Descriptor, TimeofdayReflection.Descriptor,
        ];
        return [.. google.Select(file => file.ToProto()), ProtoText.Parse(Confluent)];
    }
}
