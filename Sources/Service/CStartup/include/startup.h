// This module runs before main, and declares nothing.

#pragma once
