namespace Baton.Core.Runtime.Json;

/// <summary>
/// The JSON body of a request. What its type declares says what may be left out: members that are nullable, or have a default, which their
/// documentation then gives a meaning. Every other one must be there; a body without it is refused with its name. So nothing that was
/// never said turns into a 0, a false or a first choice that means something.
/// </summary>
public interface IRequestBody;
