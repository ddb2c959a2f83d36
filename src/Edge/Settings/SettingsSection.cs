using System.ComponentModel;
using System.Numerics;
using Baton.Core.Runtime.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Edge.Settings;

/// <summary>
/// Reads the settings of every server: a section into an object, one value a property, or a single setting. The framework's own binder
/// stops at the first text that does not fit, and says the name of a type; here each gets its line. An empty text counts as none: the
/// default holds.
/// </summary>
public static class SettingsSection
{
    /// <summary>Registers the settings of <paramref name="section"/>, read and checked at the start.</summary>
    public static void AddSettings<T>(this IServiceCollection services, string section)
        where T : class =>
        services.AddOptions<T>()
            .Configure<IConfiguration>((settings, configuration) => Fill(settings, configuration, section))
            .ValidateOnStart();

    /// <summary>Checks all registered settings now. No validator waits for anything, so this does not block.</summary>
    /// <exception cref="OptionsValidationException">A section is wrong. Several come in an <see cref="AggregateException"/>.</exception>
    public static void CheckSettings(this IServiceProvider services) =>
        services.GetRequiredService<IAsyncStartupValidator>().ValidateAsync().GetAwaiter().GetResult();

    /// <summary>The settings of <paramref name="section"/>.</summary>
    /// <exception cref="OptionsValidationException">A text does not fit.</exception>
    public static T ReadSettings<T>(this IConfiguration configuration, string section)
        where T : class, new()
    {
        var settings = new T();
        Fill(settings, configuration, section);
        return settings;
    }

    /// <summary>
    /// The settings of <paramref name="section"/> for whoever needs them before they are checked: what does not fit is left at its
    /// default.
    /// </summary>
    public static T ReadUncheckedSettings<T>(this IConfiguration configuration, string section)
        where T : class, new()
    {
        var settings = new T();
        _ = FillWhatFits(settings, configuration, section);
        return settings;
    }

    /// <summary>A single setting, or <paramref name="byDefault"/> if it is absent.</summary>
    /// <exception cref="InvalidSettingException">Its text does not fit.</exception>
    public static T Setting<T>(this IConfiguration configuration, string name, T byDefault)
        where T : struct =>
        Read(configuration, name, byDefault, _ => true, Fix(typeof(T), byDefault));

    /// <summary>A whole number within inclusive bounds, or <paramref name="byDefault"/> if it is absent.</summary>
    /// <exception cref="InvalidSettingException">It is no such number.</exception>
    public static T Whole<T>(this IConfiguration configuration, string name, T byDefault, T min, T max)
        where T : struct, IBinaryInteger<T> =>
        Read(configuration, name, byDefault, value => value >= min && value <= max, $"give a whole number from {min} to {max}.");

    /// <summary>The same for a duration in milliseconds.</summary>
    public static TimeSpan Milliseconds(this IConfiguration configuration, string name, int byDefault, int min, int max)
    {
        var fix = $"give whole milliseconds from {min} to {max}.";
        return TimeSpan.FromMilliseconds(Read(configuration, name, byDefault, value => value >= min && value <= max, fix));
    }

    /// <summary>A secret that programs send to each other, or null if it is absent.</summary>
    /// <exception cref="OptionsValidationException">It is too short, or not valid in a header. The message does not show it.</exception>
    public static string? OptionalSecret(this IConfiguration configuration, string name)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        if (configuration[name] is not { Length: > 0 } secret)
        {
            return null;
        }

        var problems = new SettingProblems();
        problems.CheckOptionalSecret(name, secret);
        return problems.Result().Failures is { } failures ? throw new OptionsValidationException(name, typeof(string), failures) : secret;
    }

    private static T Read<T>(IConfiguration configuration, string name, T byDefault, Func<T, bool> isValid, string fix)
        where T : struct
    {
        if (configuration[name] is not { Length: > 0 } text)
        {
            return byDefault;
        }

        return TryConvert(text, typeof(T), out var converted) && converted is T value && isValid(value)
            ? value
            : throw new InvalidSettingException(name, text, fix);
    }

    private static void Fill<T>(T settings, IConfiguration configuration, string section)
        where T : class
    {
        if (FillWhatFits(settings, configuration, section) is { Count: > 0 } problems)
        {
            throw new OptionsValidationException(section, typeof(T), problems);
        }
    }

    private static List<string> FillWhatFits(object settings, IConfiguration configuration, string section)
    {
        var problems = new List<string>();
        foreach (var property in settings.GetType().GetProperties().Where(p => p.CanWrite))
        {
            var name = $"{section}:{property.Name}";
            if (configuration[name] is not { Length: > 0 } text)
            {
                continue;
            }

            if (property.PropertyType == typeof(string) && text.Any(c => char.IsControl(c) && c != '\t'))
            {
                // It may be a secret.
                problems.Add($"{name} contains a line break or another control character: give a value without one.");
            }
            else if (TryConvert(text, property.PropertyType, out var value))
            {
                property.SetValue(settings, value);
            }
            else
            {
                problems.Add(SettingText.Line(name, text, Fix(property.PropertyType, property.GetValue(settings))));
            }
        }

        return problems;
    }

    private static bool TryConvert(string text, Type type, out object? value)
    {
        try
        {
            value = TypeDescriptor.GetConverter(type).ConvertFromInvariantString(text);

            // A number that no choice has becomes a choice all the same.
            return value is not Enum choice || Enum.IsDefined(choice.GetType(), choice);
        }
        catch (Exception e) when (e is ArgumentException or FormatException or NotSupportedException)
        {
            value = null;
            return false;
        }
    }

    private static string Fix(Type declared, object? byDefault) => (Nullable.GetUnderlyingType(declared) ?? declared) switch
    {
        var type when type == typeof(bool) => "give true or false.",
        var type when type == typeof(Uri) => "give an absolute address such as https://host.",
        { IsEnum: true } type => $"give {string.Join(" or ", Enum.GetNames(type))}.",
        _ when byDefault is null => "give a whole number without a unit.",
        _ => $"give a whole number without a unit, such as {byDefault}.",
    };
}
