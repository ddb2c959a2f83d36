namespace Baton.Kafka.Tests.Messages;

/// <summary>A message of any type with something in each field.</summary>
internal static class Samples
{
    public static object Of(Type type) =>
        type == typeof(string) ? "täxt"
        : type == typeof(ReadOnlyMemory<byte>) || type == typeof(ReadOnlyMemory<byte>?) ? new ReadOnlyMemory<byte>([1, 2, 3])
        : type == typeof(Guid) ? new Guid("0f6c6f3e-7f0e-4c55-9c4e-3d2b1a000001")
        : type == typeof(KafkaError) ? KafkaError.InvalidTopicException
        : type == typeof(bool) ? true
        : type.IsPrimitive ? Convert.ChangeType(77, type, System.Globalization.CultureInfo.InvariantCulture)
        : type.IsGenericType ? List(type.GenericTypeArguments[0])
        : type.GetConstructors().MaxBy(c => c.GetParameters().Length) is { } made
            ? made.Invoke([.. made.GetParameters().Select(p => Of(p.ParameterType))])
        : throw new InvalidOperationException();

    private static Array List(Type element)
    {
        var list = Array.CreateInstance(element, 2);
        list.SetValue(Of(element), 0);
        list.SetValue(Of(element), 1);
        return list;
    }
}
