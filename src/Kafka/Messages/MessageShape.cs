using System.Collections.Concurrent;
using System.Reflection;

namespace Baton.Kafka.Messages;

/// <summary>
/// How a type of message, or a part of one, goes over the wire: its longest constructor's parameters in order, each in its versions. So a
/// message is described once, for both directions and all versions, by the record that programs use.
/// </summary>
internal sealed class MessageShape
{
    private static readonly ConcurrentDictionary<Type, MessageShape> Known = new();

    private readonly ConstructorInvoker _make;
    private readonly Field[] _fields;

    private MessageShape(Type type)
    {
        var constructor = type.GetConstructors().MaxBy(c => c.GetParameters().Length)!;
        var nullability = new NullabilityInfoContext();
        _make = ConstructorInvoker.Create(constructor);
        _fields = [.. constructor.GetParameters().Select(p => new Field(
            type.GetProperty(p.Name!)!,
            ValueForm.Of(p.ParameterType, nullability.Create(p).WriteState == NullabilityState.Nullable),
            p.GetCustomAttribute<SinceAttribute>()?.Version ?? 0,
            p.GetCustomAttribute<UntilAttribute>()?.Version ?? short.MaxValue,
            p.GetCustomAttribute<NullSinceAttribute>()?.Version ?? 0,
            p.HasDefaultValue ? p.DefaultValue : null))];
    }

    /// <summary>The shape of <paramref name="type"/>.</summary>
    public static MessageShape Of(Type type) => Known.GetOrAdd(type, static t => new MessageShape(t));

    /// <summary>Reads one, and behind it the tagged fields, of which none is of use here.</summary>
    public object Read(MessageReader from)
    {
        var values = new object?[_fields.Length];
        for (var i = 0; i < values.Length; i++)
        {
            var field = _fields[i];
            values[i] = field.IsIn(from.Version) ? field.Form.Read(from) : field.Default ?? field.Form.Empty;
        }

        from.SkipTags();
        return _make.Invoke(values.AsSpan());
    }

    /// <summary>Writes one, without tagged fields.</summary>
    public void Write(MessageWriter to, object message)
    {
        foreach (var field in _fields)
        {
            if (field.IsIn(to.Version))
            {
                var value = field.Property.GetValue(message);
                field.Form.Write(to, value is null && to.Version < field.NullSince ? field.Form.NotNull : value);
            }
        }

        to.NoTags();
    }

    private sealed record Field(PropertyInfo Property, ValueForm Form, short Since, short Until, short NullSince, object? Default)
    {
        public bool IsIn(short version) => version >= Since && version <= Until;
    }
}
